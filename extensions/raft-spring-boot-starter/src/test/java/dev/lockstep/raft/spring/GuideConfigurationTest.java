package dev.lockstep.raft.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.health.actuate.endpoint.CompositeHealthDescriptor;
import org.springframework.boot.health.actuate.endpoint.HealthEndpoint;
import org.springframework.boot.health.autoconfigure.actuate.endpoint.AvailabilityProbesAutoConfiguration;
import org.springframework.boot.health.autoconfigure.actuate.endpoint.HealthEndpointAutoConfiguration;
import org.springframework.boot.health.autoconfigure.application.AvailabilityHealthContributorAutoConfiguration;
import org.springframework.boot.health.autoconfigure.registry.HealthContributorRegistryAutoConfiguration;
import org.springframework.boot.health.contributor.Status;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/** Starts an application on the guide's configuration, with local addresses and files. */
@Tag("slow")
class GuideConfigurationTest {
    private static final Pattern BLOCK = Pattern.compile("(?s)```(yaml|properties)\\R(.*?)```");

    @TempDir Path directory;

    @ImportAutoConfiguration({
        LockstepAutoConfiguration.class,
        ApplicationAvailabilityAutoConfiguration.class,
        AvailabilityHealthContributorAutoConfiguration.class,
        AvailabilityProbesAutoConfiguration.class,
        HealthContributorRegistryAutoConfiguration.class,
        HealthEndpointAutoConfiguration.class
    })
    static class Application {
        @Bean
        MeterRegistry registry() {
            return new SimpleMeterRegistry();
        }
    }

    private static List<MatchResult> blocks() throws IOException {
        return BLOCK.matcher(Files.readString(Path.of("../../docs/guides/spring-boot.md")))
                .results()
                .toList();
    }

    private static MatchResult block(String text) throws IOException {
        return blocks().stream().filter(b -> b.group(2).contains(text)).findFirst().orElseThrow();
    }

    private ConfigurableApplicationContext start(MatchResult block, String... overrides)
            throws IOException {
        Path file = Files.writeString(directory.resolve("guide." + block.group(1)), block.group(2));
        List<String> settings = new ArrayList<>(List.of(overrides));
        settings.addAll(
                List.of(
                        "spring.config.location=" + file.toUri(),
                        "spring.main.banner-mode=off",
                        "management.endpoints.web.exposure.include=health",
                        "lockstep.storage.segment-bytes=4MB",
                        "lockstep.storage.directory=" + directory.resolve("data").toUri()));
        return new SpringApplicationBuilder(Application.class)
                .web(WebApplicationType.NONE)
                .registerShutdownHook(false)
                .run(settings.stream().map("--"::concat).toArray(String[]::new));
    }

    @Test
    void everyBlockRunsAsATemporaryNodeThatLeavesNothingBehind() throws IOException {
        assertThat(blocks()).hasSizeGreaterThanOrEqualTo(2);
        for (MatchResult block : blocks()) {
            List<Path> before = temporaryDirectories();
            List<Path> created;
            try (var context =
                    start(
                            block,
                            "lockstep.temporary=true",
                            "lockstep.join=true",
                            "lockstep.client.seeds=invalid",
                            "lockstep.admin.listen=invalid",
                            "lockstep.clientServer.listen=invalid")) {
                assertThat(context.getBean(Coordination.class).lock("a").tryLock()).isTrue();
                created = temporaryDirectories().stream().filter(d -> !before.contains(d)).toList();
            }
            assertThat(created).anyMatch(Files::notExists);
            assertThat(directory.resolve("data")).doesNotExist();
        }
    }

    private static List<Path> temporaryDirectories() throws IOException {
        try (Stream<Path> all = Files.list(Path.of(System.getProperty("java.io.tmpdir")))) {
            return all.filter(path -> path.getFileName().toString().startsWith("lockstep-"))
                    .toList();
        }
    }

    @Test
    void readinessGroupIncludesLockstepEvenWithoutProbes() throws IOException {
        try (var context =
                start(
                        block("group.readiness"),
                        "lockstep.single-node=true",
                        "management.endpoint.health.probes.enabled=false")) {
            HealthEndpoint endpoint = context.getBean(HealthEndpoint.class);
            await().atMost(Duration.ofSeconds(30))
                    .until(() -> endpoint.healthForPath("readiness").getStatus().equals(Status.UP));
            assertThat(
                            ((CompositeHealthDescriptor) endpoint.healthForPath("readiness"))
                                    .getComponents())
                    .containsOnlyKeys("readinessState", "lockstep");
            assertThat(directory.resolve("data/identity")).exists();
        }
    }

    @Test
    void memberBlockStartsWithTlsAndReportsTheCertificateExpiry() throws Exception {
        Path store = directory.resolve("n1.p12");
        List<String> keytool = new ArrayList<>();
        keytool.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        keytool.addAll(
                List.of(
                        "-genkeypair -keyalg EC -alias n1 -dname CN=n1 -ext san=dns:n1 -validity 30 -storepass secret -keystore"
                                .split(" ", -1)));
        keytool.add(store.toString());
        assertThat(new ProcessBuilder(keytool).start().waitFor()).isZero();
        KeyStore keys = KeyStore.getInstance(store.toFile(), "secret".toCharArray());
        URI certificate = pem("CERTIFICATE", keys.getCertificate("n1").getEncoded());
        URI key = pem("PRIVATE KEY", keys.getKey("n1", "secret".toCharArray()).getEncoded());
        try (HeldPorts ports = new HeldPorts()) {
            String peer = ports.next("n1");
            ports.letHostsListen();
            try (var context =
                    start(
                            block("peers"),
                            "NODE_NAME=n1",
                            "lockstep.peers=" + peer,
                            "lockstep.founders=n1",
                            "lockstep.tls.certificate=" + certificate,
                            "lockstep.tls.key=" + key,
                            "lockstep.tls.trusted=" + certificate)) {
                assertThat(context.getBean(RaftHost.class).identity().node().value())
                        .isEqualTo("n1");
                double seconds =
                        context.getBean(MeterRegistry.class)
                                .get("lockstep.certificate.left.seconds")
                                .gauge()
                                .value();
                assertThat(seconds / 86_400).isBetween(29.0, 30.0);
            }
        }
    }

    private URI pem(String label, byte[] der) throws IOException {
        String body = Base64.getMimeEncoder().encodeToString(der);
        String text = "-----BEGIN " + label + "-----\n" + body + "\n-----END " + label + "-----\n";
        return Files.writeString(directory.resolve(label + ".pem"), text, UTF_8).toUri();
    }
}
