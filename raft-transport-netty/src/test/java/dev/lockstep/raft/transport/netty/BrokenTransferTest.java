package dev.lockstep.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import io.netty.handler.ssl.SslProvider;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A snapshot of many parts over real sockets, which don't last as long as it takes. */
@Tag("slow")
class BrokenTransferTest extends LeakChecked {
    private static final int BLOBS = 24;
    private static final int BLOB_BYTES = 256 * 1024;

    private static final RaftOptions OPTIONS =
            RaftOptions.defaults()
                    .with()
                    .electionTimeout(Duration.ofMillis(300))
                    .heartbeatInterval(Duration.ofMillis(50))
                    .keptLogBytes(0)
                    .snapshotChunkBytes(BLOB_BYTES)
                    .build();

    @TempDir private Path folder;
    private final TestNet names = new TestNet("n1", "n2");
    private final AtomicLong sentBytes = new AtomicLong();
    private final RaftMetrics metrics =
            new RaftMetrics() {
                @Override
                public void snapshotSent(GroupId group, NodeId peer, long bytes) {
                    sentBytes.addAndGet(bytes);
                }
            };

    /** Keeps all that it was given, and answers how much that is. */
    private static final class Blobs implements StateMachine {
        private final List<Payload> all = new ArrayList<>();

        @Override
        public Payload apply(Command command) {
            all.add(command.payload());
            return Payload.of(all.size());
        }

        @Override
        public Payload query(Payload question) {
            return Payload.of(all.hashCode());
        }

        @Override
        public SnapshotSource snapshot() {
            List<Payload> frozen = List.copyOf(all);
            return out -> {
                out.writeInt(frozen.size());
                for (Payload each : frozen) {
                    out.write(each.toByteArray());
                }
            };
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            all.clear();
            int count = in.readInt();
            for (int i = 0; i < count; i++) {
                all.add(Payload.wrap(in.readNBytes(BLOB_BYTES)));
            }
        }
    }

    private RaftHost start(String node, NettyTransport transport) throws IOException {
        return RaftHost.builder()
                .cluster("test")
                .node(node)
                .peers(names.peers())
                .storage(FileStorage.in(folder.resolve(node)))
                .transport(transport)
                .options(OPTIONS)
                .metrics(metrics)
                .start();
    }

    private NettyTransport transport() {
        return new NettyTransport(TestNet.FAST, null, SslProvider.JDK, names::lookUp);
    }

    @Test
    void snapshotTransferResumesAfterReconnecting() throws Exception {
        NettyTransport at1 = transport();
        NettyTransport at2 = transport();
        List<NodeId> founders = List.of(NodeId.of("n1"));
        try (RaftHost n1 = start("n1", at1);
                RaftHost n2 = start("n2", at2);
                HalfOpenLink link = new HalfOpenLink(at2.boundAddress())) {
            // A transfer that restarted from zero on each connection would never finish.
            link.maxConnectionBytes = 11 * BLOB_BYTES / 2;
            names.name("n1", at1.boundAddress());
            names.name("n2", link.address());
            RaftGroup source = n1.open("blobs", founders, new Blobs());
            Random random = new Random(7);
            for (int i = 0; i < BLOBS; i++) {
                byte[] blob = new byte[BLOB_BYTES];
                random.nextBytes(blob);
                source.propose(Payload.wrap(blob)).join();
            }
            source.snapshot().join();

            RaftGroup newcomer = n2.open("blobs", founders, new Blobs());
            await().until(() -> n1.status().connectedPeers().contains(NodeId.of("n2")));
            source.changeMembers(MembershipChange.builder().addLearner("n2").build()).join();

            long commit = source.status().commit();
            await().atMost(Duration.ofMinutes(2))
                    .until(() -> newcomer.status().applied() >= commit);
            assertThat(newcomer.read(Payload.EMPTY, ReadLevel.LOCAL).join())
                    .isEqualTo(source.read(Payload.EMPTY, ReadLevel.LOCAL).join());
            // There is no upper bound here: a break loses a window, whose size adapts to latency.
            assertThat(sentBytes.get())
                    .as("snapshot bytes, including repeated chunks")
                    .isGreaterThan((BLOBS + 1L) * BLOB_BYTES);
        }
    }
}
