package dev.lockstep.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.admin.AdminServer;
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
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks what an operator sees of a group that has used its share of a real host's log. */
@Tag("slow")
class LogLimitTest {
    @AutoClose private final HeldPorts ports = new HeldPorts();
    @TempDir Path directory;

    private static final class CannotSnapshot implements StateMachine {
        @Override
        public Payload apply(Command command) {
            return Payload.EMPTY;
        }

        @Override
        public Payload query(Payload query) {
            return Payload.EMPTY;
        }

        @Override
        public SnapshotSource snapshot() {
            throw new IllegalStateException("a value cannot be serialized");
        }

        @Override
        public void restore(DataInputStream in) {}
    }

    @Test
    void statusAndDoctorNameTheGroupAndTheRemedyWhileTheHostStaysReady() throws IOException {
        String peer = ports.next("n1");
        ports.letHostsListen();
        try (RaftHost host =
                RaftHost.builder()
                        .cluster("test")
                        .node("n1")
                        .peers(peer)
                        .storage(
                                FileStorage.in(directory)
                                        .withSegmentBytes(64 << 10)
                                        .withLogBytes(1 << 20))
                        .transport(NettyTransport.plaintext())
                        .extension(AdminServer.builder().listen("127.0.0.1:0").build())
                        .start()) {
            RaftGroup stuck = host.open("stuck", new CannotSnapshot());
            RaftGroup healthy = host.open("healthy", new CounterCluster.Counter());
            Map<String, String> environment =
                    Map.of("LOCKSTEPCTL_ENDPOINTS", host.extension(AdminServer.class).url());
            Run.of(environment, "status --wait").prints("is healthy");

            String[] report = {
                "group stuck has used its share of the log", "Remedy: Run 'lockstep resources'"
            };
            // Cleaning may free a little space at first, so each attempt fills the share again.
            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(
                            () -> {
                                writeUntilRefused(stuck);
                                assertThat(
                                                Run.of(environment, "status")
                                                        .fails(1, "n1 is degraded")
                                                        .out())
                                        .contains(report);
                                assertThat(Run.of(environment, "doctor").fails(1, "").out())
                                        .contains(report);
                            });
            assertThat(host.health().notReady()).isEmpty();
            assertThat(healthy.propose(Payload.of(1)).join().asLong()).isEqualTo(1);
        }
    }

    private static void writeUntilRefused(RaftGroup group) {
        boolean isAccepted = true;
        while (isAccepted) {
            isAccepted =
                    group.propose(Payload.wrap(new byte[15 << 10]))
                            .handle((r, e) -> e == null)
                            .join();
        }
    }
}
