package dev.lockstep.raft.client;

import static dev.lockstep.raft.client.TestCluster.seeded;
import static dev.lockstep.raft.client.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.spi.MemoryUse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectMemoryTest {
    @Test
    @Tag("slow")
    void responseMayExceedTheDirectMemoryLimit(@TempDir Path directory) throws Exception {
        Path output = directory.resolve("output");
        Process process =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-XX:TieredStopAtLevel=1",
                                "-Xmx256m",
                                "-XX:MaxDirectMemorySize=10m",
                                "-cp",
                                System.getProperty("java.class.path"),
                                LargeRead.class.getName(),
                                directory.toString())
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            assertThat(process.waitFor()).as(Files.readString(output)).isZero();
        } finally {
            process.destroyForcibly();
        }
    }

    /** Runs a server and its client under one limit. */
    static final class LargeRead {
        private static final int BYTES = 12 << 20;

        private LargeRead() {}

        public static void main(String[] args) throws IOException {
            try (TestCluster cluster = new TestCluster(Path.of(args[0]))) {
                cluster.start("a");
                GroupClient group =
                        cluster.remote(seeded(cluster.serve("a", ClientServer.builder())));
                assertThat(group.read(Payload.of((long) BYTES)).join().size()).isEqualTo(BYTES);
                until(() -> cluster.hosts.get("a").memory().usedBytes(MemoryUse.RESULTS) < BYTES);
            }
        }
    }
}
