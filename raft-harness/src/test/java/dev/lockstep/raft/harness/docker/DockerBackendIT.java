package dev.lockstep.raft.harness.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.Ports;
import dev.lockstep.raft.harness.Harness;
import dev.lockstep.raft.harness.cluster.Backend;
import dev.lockstep.raft.harness.cluster.Cluster;
import dev.lockstep.raft.harness.kv.KvApplication;
import dev.lockstep.raft.harness.kv.KvClient;
import dev.lockstep.raft.harness.kv.KvImage;
import dev.lockstep.raft.harness.nemesis.Nemeses;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.testcontainers.images.builder.ImageFromDockerfile;
import org.testcontainers.utility.ResourceReaper;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisException;

/**
 * Skipped without a Docker engine, unless {@code -Dlockstep.docker.required=true} is set, as in CI.
 */
@Tag("slow")
@ExtendWith(EngineCondition.class)
@Timeout(value = 12, unit = TimeUnit.MINUTES)
class DockerBackendIT {
    private static final Path MODULE = Path.of("../examples/kv");
    private static final KvApplication SERVER = new KvApplication(List.of(), List.of());
    private static Backend backend;

    @TempDir Path directory;

    @BeforeAll
    static void buildImage() throws Exception {
        List<Path> jars = new ArrayList<>();
        // The shaded command beside these would hide their classes, in the file system's order.
        try (var server = Files.newDirectoryStream(MODULE.resolve("target"), "example-kv-*.jar");
                var libraries = Files.newDirectoryStream(MODULE.resolve("target/lib"), "*.jar")) {
            server.forEach(jars::add);
            libraries.forEach(jars::add);
        }
        backend = KvImage.backend(MODULE, jars, List.of());
    }

    /** The report of a failed test then shows why a node did not start. */
    @AfterEach
    void printLogs() throws IOException {
        try (var logs = Files.newDirectoryStream(directory, "*.log")) {
            for (Path log : logs) {
                System.out.println(log.getFileName() + ":\n" + Files.readString(log));
            }
        }
    }

    @Test
    @Tag("long")
    void historiesAreValidUnderFaults() throws Exception {
        Harness.builder(SERVER, KvClient::new)
                .backend(backend)
                .nemeses(
                        Nemeses.parse(
                                "partition-leader,partition-bridge+clock-jump,partition-one-way,kill-all,pause,half-open-links,wipe"))
                .duration(Duration.ofMinutes(2))
                .rate(300)
                .seed(1)
                .build()
                .run()
                .assertPassed();
    }

    @Test
    void imageIsHealthyAndFaultsTakeEffect() throws Exception {
        try (Cluster cluster = backend.create(SERVER, List.of("n1", "n2", "n3"), directory)) {
            for (String node : cluster.nodes()) {
                cluster.start(node);
            }
            await().failFast(() -> assertThat(cluster.unexpectedExits()).isEmpty())
                    .until(() -> cluster.nodes().stream().allMatch(cluster::isReady));
            checkContainers();
            // From here on, every quorum needs both n1 and n2.
            cluster.pause("n3");
            assertThat(cluster.isReady("n3")).isFalse();
            cluster.kill("n3");
            checkLinkFaults(cluster);
            checkClockAndDiskFaults(cluster);
            assertThatThrownBy(() -> cluster.wipe("n2")).hasMessageContaining("running");
            assertThat(cluster.unexpectedExits()).isEmpty();
        }
        assertThat(containers()).isEmpty();
        List<String> labels = Engine.labels().entrySet().stream().map(Object::toString).toList();
        assertThat(Engine.client().listVolumesCmd().withFilter("label", labels).exec().getVolumes())
                .isEmpty();
        assertThat(Engine.client().listNetworksCmd().withFilter("label", labels).exec()).isEmpty();
    }

    private static void checkContainers() throws Exception {
        await().untilAsserted(
                        () ->
                                assertThat(containers())
                                        .filteredOn(
                                                each ->
                                                        "10001:10001"
                                                                .equals(each.getConfig().getUser()))
                                        .extracting(each -> each.getState().getHealth().getStatus())
                                        .containsExactly("healthy", "healthy", "healthy"));
        assertThat(
                        containers().stream()
                                .flatMap(
                                        each ->
                                                each
                                                        .getNetworkSettings()
                                                        .getPorts()
                                                        .getBindings()
                                                        .values()
                                                        .stream())
                                .flatMap(Arrays::stream)
                                .map(Ports.Binding::getHostIp))
                .containsOnly("127.0.0.1");
    }

    private static void checkLinkFaults(Cluster cluster) throws Exception {
        await().until(() -> canWrite(cluster));
        cluster.cut("n1", "n2");
        assertThat(canWrite(cluster)).as("write over a cut link").isFalse();
        cluster.healLinks();
        await().until(() -> canWrite(cluster));

        cluster.slow("n1", "n2", Duration.ofMinutes(1));
        await().until(() -> !canWrite(cluster));
        cluster.healLinks();
        await().until(() -> canWrite(cluster));
    }

    private void checkClockAndDiskFaults(Cluster cluster) throws Exception {
        cluster.fillDisk("n1");
        assertThat(canWrite(cluster)).as("write to a full disk").isFalse();
        cluster.healDisk("n1");
        await().until(() -> canWrite(cluster));

        cluster.failFsync("n1");
        await().until(() -> !canWrite(cluster) && log().contains("Input/output error"));
        cluster.kill("n1");
        cluster.healDisk("n1");
        cluster.setClockOffset("n1", Duration.ofHours(5));
        cluster.start("n1");
        await().until(() -> canWrite(cluster));
        await().untilAsserted(() -> assertThat(hoursSpannedByLog()).isBetween(5, 6));
    }

    private int hoursSpannedByLog() throws IOException {
        int[] hours =
                log().lines()
                        .filter(line -> line.matches("\\d\\d:.*"))
                        .mapToInt(line -> Integer.parseInt(line.substring(0, 2)))
                        .toArray();
        return Math.floorMod(hours[hours.length - 1] - hours[0], 24);
    }

    @Test
    @SuppressWarnings("deprecation") // without Ryuk, Testcontainers removes only registered images
    void exitOfAnotherImageIsReportedWithItsOutput() throws Exception {
        String dockerfile =
                "FROM "
                        + DockerBackend.localJreImage()
                        + "\nENTRYPOINT [\"sh\", \"-c\", \"ls /state; echo $@; : >/state/kept; exit 7\"]";
        String image = new ImageFromDockerfile().withFileFromString("Dockerfile", dockerfile).get();
        ResourceReaper.instance().registerImageForCleanup(image);
        Backend other = DockerBackend.builder(image).dataDirectory("/state").build();
        try (Cluster cluster = other.create(SERVER, List.of("n1"), directory)) {
            for (int start = 1; start <= 3; start++) {
                cluster.start("n1");
                await().until(() -> !cluster.isRunning("n1"));
                cluster.kill("n1");
                if (start == 2) {
                    cluster.wipe("n1");
                }
            }
            assertThat(cluster.unexpectedExits())
                    .hasSize(3)
                    .allMatch(exit -> exit.startsWith("n1 exited with status 7"));
            assertThat(log()).contains("--data=/state").containsOnlyOnce("kept\n");
            assertThatThrownBy(() -> cluster.setClockOffset("n1", Duration.ofHours(1)))
                    .hasMessageContaining("clockFaults");
        }
    }

    private String log() throws IOException {
        return Files.readString(directory.resolve("n1.log"));
    }

    private static boolean canWrite(Cluster cluster) {
        InetSocketAddress address = cluster.clientAddress("n1");
        var config =
                DefaultJedisClientConfig.builder()
                        .timeoutMillis(1000)
                        .autoNegotiateProtocol(false)
                        .build();
        try (Jedis client = new Jedis(address.getHostString(), address.getPort(), config)) {
            return client.incr("writes") > 0;
        } catch (JedisException failed) {
            return false;
        }
    }

    private static List<InspectContainerResponse> containers() throws IOException {
        DockerClient client = Engine.client();
        return client
                .listContainersCmd()
                .withShowAll(true)
                .withLabelFilter(Engine.labels())
                .exec()
                .stream()
                .map(each -> client.inspectContainerCmd(each.getId()).exec())
                .toList();
    }

    /** All containers together may get only one thread's share of a busy machine's CPUs. */
    private static ConditionFactory await() {
        return Awaitility.await().atMost(Duration.ofMinutes(3)).dontCatchUncaughtExceptions();
    }
}
