package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.PortCertificates;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

@Tag("slow")
class SslBundleTest {
    private static final String PEM = "spring.ssl.bundle.pem.";

    @TempDir Path directory;

    private ApplicationContextRunner application() {
        return Applications.in(directory.resolve("data"))
                .withConfiguration(AutoConfigurations.of(SslAutoConfiguration.class))
                .withPropertyValues("lockstep.cluster=c");
    }

    @Test
    void everyPortTakesABundleAndFollowsItsReload() throws Exception {
        TestKeys keys = new TestKeys(directory);
        Path ca = keys.issue("ca", "ca");
        Path own =
                Files.move(
                        keys.issue("n1", "ca"),
                        Files.createDirectory(directory.resolve("tls")).resolve("n1.pem"));
        Path renewed = keys.issue("n1", "ca");
        try (HeldPorts ports = new HeldPorts()) {
            var member =
                    application()
                            .withPropertyValues(
                                    PEM + "own.keystore.certificate=" + own.toUri(),
                                    PEM + "own.keystore.private-key=" + own.toUri(),
                                    PEM + "own.truststore.certificate=" + ca.toUri(),
                                    PEM + "own.reload-on-update=true",
                                    "spring.ssl.bundle.watch.file.quiet-period=50ms",
                                    "lockstep.node=n1",
                                    "lockstep.peers=" + ports.next("n1"),
                                    "lockstep.admin.listen=127.0.0.1:0",
                                    "lockstep.client-server.listen=127.0.0.1:0",
                                    "lockstep.client-server.token=secret",
                                    "lockstep.client-server.client-certificates=false");
            for (String port : List.of("lockstep", "lockstep.admin", "lockstep.client-server")) {
                member =
                        member.withPropertyValues(
                                port + ".tls.bundle=own", port + ".tls.reload-interval=50ms");
            }
            ports.letHostsListen();
            member.run(
                    n1 -> {
                        RaftHost host = n1.getBean(RaftHost.class);
                        List<PortCertificates> before = host.certificates();
                        assertThat(before)
                                .extracting(PortCertificates::port)
                                .containsExactlyInAnyOrder("transport", "admin", "client");

                        Files.copy(renewed, own, StandardCopyOption.REPLACE_EXISTING);
                        await().atMost(Duration.ofMinutes(1))
                                .until(
                                        () ->
                                                host.certificates().stream()
                                                        .noneMatch(before::contains));

                        application()
                                .withPropertyValues(
                                        PEM + "hosts.truststore.certificate=" + ca.toUri(),
                                        "lockstep.client.tls.bundle=hosts",
                                        "lockstep.client.token=secret",
                                        "lockstep.client.seeds="
                                                + n1.getBean(ClientServer.class).address())
                                .run(
                                        client ->
                                                assertThat(
                                                                client.getBean(Coordination.class)
                                                                        .atomicLong("n")
                                                                        .incrementAndGet())
                                                        .isOne());
                    });
        }
    }

    @Test
    void unknownBundleFailsTheStart() {
        application()
                .withPropertyValues(
                        "lockstep.client.seeds=127.0.0.1:1", "lockstep.client.tls.bundle=absent")
                .run(
                        client ->
                                assertThat(client)
                                        .getFailure()
                                        .hasMessageContaining("no SSL bundle 'absent'"));
    }
}
