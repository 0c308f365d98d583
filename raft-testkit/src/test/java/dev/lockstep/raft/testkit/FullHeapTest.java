package dev.lockstep.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fills the heap of a child JVM while its host, on real files and sockets, has calls pending. */
@Tag("slow")
class FullHeapTest {
    @AutoClose private final HeldPorts ports = new HeldPorts();

    @Test
    void hostStopsWithTheCauseAndRestartsInTheSameProcess(@TempDir Path directory)
            throws Exception {
        Path output = directory.resolve("output");
        String peer = ports.next("n1");
        ports.letHostsListen();
        Process child =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Xmx48m",
                                "-XX:+UseSerialGC",
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                System.getProperty("java.class.path")
                                        + File.pathSeparator
                                        + System.getProperty("jdk.module.path", ""),
                                Child.class.getName(),
                                directory.resolve("data").toString(),
                                peer)
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            boolean succeeded = child.waitFor(60, TimeUnit.SECONDS) && child.exitValue() == 0;
            assertThat(succeeded).as(Files.readString(output)).isTrue();
        } finally {
            child.destroyForcibly().waitFor();
        }
    }

    static final class Child implements StateMachine {
        private static final long FULL_NANOS = 2_000_000_000;
        private static volatile Object[] filler;
        private static volatile boolean applyPaused;
        private long count;

        public static void main(String[] args) throws Exception {
            String peer = args[1];
            long acknowledged = 0;
            long possible = 0;
            try (RaftHost host = start(args[0], peer)) {
                RaftGroup group = host.open("count", new Child());
                List<CompletableFuture<Payload>> writes = new ArrayList<>();
                writes.add(group.propose(Payload.EMPTY));
                writes.get(0).get();
                applyPaused = true;
                for (int i = 0; i < 1000; i++) {
                    writes.add(group.propose(Payload.EMPTY));
                }

                fillHeap();

                for (CompletableFuture<Payload> write : writes) {
                    Throwable failure = failureOf(write);
                    acknowledged += failure == null ? 1 : 0;
                    possible += failure instanceof NotDone ? 0 : 1;
                }
                assertThat(failureOf(group.stopped())).hasCauseInstanceOf(OutOfMemoryError.class);
                assertThat(host.health().notLive().toString())
                        .contains("JVM_ERROR", "OutOfMemoryError");
                assertThat(failureOf(group.propose(Payload.EMPTY))).isInstanceOf(NotDone.class);
            }
            try (RaftHost host = start(args[0], peer)) {
                Payload count = host.open("count", new Child()).read(Payload.EMPTY).get();
                assertThat(count.asLong()).isBetween(acknowledged, possible);
            }
        }

        private static void fillHeap() {
            int size = 1 << 16;
            long untilNanos = System.nanoTime();
            while (applyPaused || System.nanoTime() - untilNanos < 0) {
                try {
                    filler = new Object[] {filler, new byte[size]};
                } catch (OutOfMemoryError e) {
                    if (size == 0 && applyPaused) {
                        applyPaused = false;
                        untilNanos = System.nanoTime() + FULL_NANOS;
                    }
                    size /= 16;
                }
            }
            filler = null;
        }

        private static Throwable failureOf(CompletableFuture<?> call) throws Exception {
            return call.handle((result, cause) -> cause).get(20, TimeUnit.SECONDS);
        }

        private static RaftHost start(String directory, String peer) throws IOException {
            return RaftHost.builder()
                    .cluster("test")
                    .node("n1")
                    .peers(peer)
                    .storage(FileStorage.in(Path.of(directory)).withSegmentBytes(4 << 20))
                    .transport(NettyTransport.plaintext())
                    .start();
        }

        @Override
        public Payload apply(Command command) {
            while (applyPaused) {
                LockSupport.parkNanos(1_000_000);
            }
            count++;
            return Payload.wrap(new byte[4096]); // more than a finished call frees
        }

        @Override
        public Payload query(Payload question) {
            return Payload.of(count);
        }

        @Override
        public SnapshotSource snapshot() {
            long captured = count;
            return out -> out.writeLong(captured);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            count = in.readLong();
        }
    }
}
