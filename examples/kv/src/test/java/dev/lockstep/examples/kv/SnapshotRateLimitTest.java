package dev.lockstep.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.examples.kv.demo.RespClient;
import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.storage.FileStorage;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A joining node fetches its snapshot at the configured rate, and delays no write. */
@Timeout(120)
@Tag("slow")
class SnapshotRateLimitTest {
    private static final int MIB = 1 << 20;
    private static final int VALUES = 30;
    private static final String VALUE = "x".repeat(MIB / 10);
    private static final long WRITES = 10;

    @TempDir private Path directory;
    private List<PeerAddress> peers = List.of();

    private KvNode start(int number, int snapshotBytesPerSecond) throws IOException {
        NodeId node = peers.get(number).node();
        return KvNode.start(
                new KvNode.Config(
                        new ClusterId("pace"),
                        node,
                        peers.subList(0, Math.max(2, number + 1)), // a first start needs every peer
                        List.of(peers.get(0).node(), peers.get(1).node()),
                        FileStorage.in(directory.resolve(node.value()))
                                .withSnapshotBytesPerSecond(snapshotBytesPerSecond),
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        KvNode.options(Duration.ofSeconds(5)).with().keptLogBytes(0).build()));
    }

    @Test
    void snapshotFetchIsRateLimitedWhileWritesCommit() throws Exception {
        peers =
                TestPorts.reserve(3).stream()
                        .map(port -> PeerAddress.parse("p" + port + "=127.0.0.1:" + port))
                        .toList();
        try (KvNode founder = start(0, 0);
                KvNode other = start(1, 0);
                RespClient client = RespClient.connect(other.redisPort(), Duration.ofSeconds(30))) {
            for (int i = 0; i < VALUES; i++) {
                assertThat(client.call("SET", "k" + i, VALUE)).isEqualTo(Reply.ok());
            }
            // Compact both logs, so that the new node needs a snapshot whichever node leads.
            long snapshot = founder.group().snapshot().get(30, TimeUnit.SECONDS);
            assertThat(other.group().snapshot().get(30, TimeUnit.SECONDS)).isPositive();

            try (KvNode newcomer = start(2, MIB)) {
                long beginNanos = System.nanoTime();
                MembershipChange.Builder change = MembershipChange.builder();
                founder.group()
                        .changeMembers(change.addLearner(peers.get(2).node().value()).build())
                        .get(30, TimeUnit.SECONDS);
                long writes = 0;
                while (newcomer.group().status().applied() < snapshot) {
                    assertThat(client.call("INCR", "writes")).isEqualTo(Reply.of(++writes));
                }
                assertThat(Duration.ofNanos(System.nanoTime() - beginNanos))
                        .isGreaterThan(Duration.ofSeconds(VALUES * VALUE.length() / MIB));
                assertThat(writes).isGreaterThan(WRITES);
            }
        }
    }
}
