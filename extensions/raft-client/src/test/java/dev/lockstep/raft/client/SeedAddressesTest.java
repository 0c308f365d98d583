package dev.lockstep.raft.client;

import static dev.lockstep.raft.client.TestCluster.seeded;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.client.wire.Address;
import dev.lockstep.raft.model.Payload;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a client in a JVM of its own, because the JDK chooses its hosts file once. */
@Tag("slow")
class SeedAddressesTest {
    @Test
    void nameThatAppearsLateIsTriedAtEveryAddress(@TempDir Path directory) throws Exception {
        try (TestCluster cluster = new TestCluster(directory)) {
            cluster.start("n1");
            int port = Address.parse(cluster.serve("n1", ClientServer.builder())).port();
            Path output = directory.resolve("output");
            Process client =
                    new ProcessBuilder(
                                    Path.of(System.getProperty("java.home"), "bin", "java")
                                            .toString(),
                                    "-XX:TieredStopAtLevel=1",
                                    "-XX:+UseSerialGC",
                                    "-Djdk.net.hosts.file="
                                            + Files.createFile(directory.resolve("hosts")),
                                    "-cp",
                                    System.getProperty("java.class.path"),
                                    Client.class.getName(),
                                    "seed.test:" + port)
                            .redirectErrorStream(true)
                            .redirectOutput(output.toFile())
                            .start();
            try {
                assertThat(client.waitFor()).as(Files.readString(output)).isZero();
            } finally {
                client.destroyForcibly();
            }
            assertThat(cluster.local("n1").read(Payload.EMPTY).get().asLong()).isEqualTo(1);
        }
    }

    static final class Client {
        public static void main(String[] args) throws Exception {
            Security.setProperty("networkaddress.cache.negative.ttl", "0");
            try (RaftClient client = seeded(args[0]).build();
                    RaftClient impatient =
                            seeded(args[0]).timeout(Duration.ofMillis(200)).build()) {
                CompletableFuture<Payload> write = client.group("g").propose(Payload.of("x"));
                assertThat(TestCluster.failure(impatient.group("g").read(Payload.EMPTY)))
                        .isNotNull();
                Path hosts = Path.of(System.getProperty("jdk.net.hosts.file"));
                Files.writeString(
                        hosts, "127.0.0.2 seed.test\n127.0.0.3 seed.test\n127.0.0.1 seed.test\n");
                write.get();
            }
        }
    }
}
