package dev.lockstep.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.examples.kv.store.KvStore;
import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.node.RaftHost;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.Yaml;

/** Runs the Dockerfile's health check against an admin endpoint. */
@Tag("slow")
@Timeout(60)
@EnabledOnOs(OS.LINUX)
class ImageHealthCheckTest {
    @TempDir private Path directory;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void followsReadiness(boolean hasTls) throws Exception {
        AdminServer.Builder builder = AdminServer.builder().listen("127.0.0.1:0");
        if (hasTls) {
            builder.tls(new KeytoolCertificates(directory).issue("localhost"))
                    .token("a-long-enough-token");
        }
        Map<String, String> keys =
                Map.of(
                        "cluster",
                        "c",
                        "node",
                        "n1",
                        "peers",
                        "n1=127.0.0.1:" + TestPorts.reserve(1).getFirst(),
                        "storage.directory",
                        directory.resolve("data").toString());
        try (RaftHost host = HostConfig.loader().map(keys).load().hostBuilder().start();
                AdminServer admin = builder.start(host)) {
            assertThat(check(admin.port())).startsWith("1: ").contains("no group is open");
            var unused = host.open("kv", new KvStore());
            await().atMost(Duration.ofSeconds(30))
                    .untilAsserted(() -> assertThat(check(admin.port())).startsWith("0: "));
        }
    }

    /** Returns the exit code and the output. */
    private static String check(int port) throws Exception {
        String dockerfile = Files.readString(Path.of("Dockerfile")).replace("\\\n", "");
        List<String> command =
                new Yaml()
                        .load(
                                dockerfile.replaceFirst(
                                        "(?s).*\nHEALTHCHECK .*? CMD ([^\n]*).*", "$1"));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("LOCKSTEP_HTTP_PORT", Integer.toString(port));
        Process process = builder.start();
        String output = process.inputReader().readAllAsString();
        return process.waitFor() + ": " + output;
    }
}
