package dev.lockstep.raft.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.tools.Main;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RestoredGroupTest {
    @TempDir Path root;

    static final class NoNetwork implements Transport {
        @Override
        public void start(HostIdentity identity, Peers peers, Receiver receiver) {}

        @Override
        public @Nullable EventLoop loop() {
            return null;
        }

        @Override
        public boolean send(NodeId to, Envelope envelope) {
            return false;
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }

    private RaftHost start(String cluster) throws IOException {
        return RaftHost.builder()
                .cluster(cluster)
                .node("n1")
                .peers("n1=h:1")
                .storage(FileStorage.in(root.resolve(cluster)).withSegmentBytes(64 << 10))
                .transport(new NoNetwork())
                .start();
    }

    private void restore(Path file) throws Exception {
        Path output = root.resolve("output");
        Process tool =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-XX:TieredStopAtLevel=1",
                                "-XX:+UseSerialGC",
                                "-cp",
                                System.getProperty("java.class.path"),
                                Main.class.getName(),
                                "restore",
                                file.toString(),
                                "--into=" + root.resolve("new"),
                                "--cluster=new",
                                "--node=n1",
                                "--voters=n1",
                                "--yes")
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        assertThat(tool.waitFor()).as(Files.readString(output)).isZero();
    }

    @Test
    void dataSurvivesHeldLocksExpireAndTokensRise() throws Exception {
        Path file = root.resolve("backup");
        long lostToken;
        long lostRevision;
        try (RaftHost host = start("old");
                Coordination old =
                        Coordination.builder().leaseTtl(Duration.ofSeconds(2)).open(host)) {
            old.atomicLong("n").set(7);
            old.map("m").put("kept", "v");
            Permit held = old.lock("l").acquireAsync().join();
            try (Backup backup = host.group(Coordination.DEFAULT_GROUP).backup().join()) {
                backup.saveTo(file, true);
            }
            held.close();
            lostToken = old.lock("l").acquireAsync().join().token();
            lostRevision = old.map("m").put("lost", "v");
        }
        restore(file);
        try (RaftHost host = start("new");
                Coordination restored = Coordination.open(host)) {
            assertThat(restored.atomicLong("n").get()).isEqualTo(7);
            assertThat(restored.map("m").get("kept")).isPresent();
            assertThat(restored.map("m").get("lost")).isEmpty();
            assertThat(restored.map("m").put("kept", "w")).isGreaterThan(lostRevision);
            assertThat(restored.lock("l").acquireAsync().join().token()).isGreaterThan(lostToken);
        }
    }
}
