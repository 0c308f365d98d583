package dev.lockstep.raft.shards;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.ForwardingGroupClient;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.RaftClusterTest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.LongStream;

class MovableSessionTest {
    private static final List<String> FIRST = List.of("n1", "n2", "n3");
    private static final List<String> SECOND = List.of("n4", "n5", "n6");

    private final Shards.Builder builder =
            Shards.builder("tally", 1).initialHosts(FIRST).machine(group -> new Tally());
    private long written;

    @RaftClusterTest(nodes = 6, simulated = true)
    void followsTheShardAndFinishesPendingCommandsOnClose(RaftCluster cluster) throws IOException {
        start(cluster);
        var session = ShardClient.of(cluster::client, "tally", 1).openSession();
        write(session);
        for (List<String> hosts : List.of(SECOND, FIRST)) {
            move(cluster, hosts);
            write(session);
        }

        CompletableFuture<Payload> last = session.propose("a", Payload.of(-1));
        session.close();
        assertThat(last.join().asLong()).isEqualTo(written + 1);
    }

    @RaftClusterTest(nodes = 3, simulated = true)
    void outlivesItsHost(RaftCluster cluster) throws IOException {
        start(cluster);
        for (Consumer<String> end : List.<Consumer<String>>of(cluster::kill, cluster::stop)) {
            var session = ShardClient.of(cluster::client, "tally", 1).openSession();
            var idle = ShardClient.of(cluster::client, "tally", 1).openSession();
            write(session);
            write(idle);
            String node = leader(cluster);
            end.accept(node);
            write(session);

            cluster.start(node);
            builder.start(cluster.host(node));
            cluster.waitUntil("the leader is back", () -> leader(cluster).equals(node));
            write(idle);
            // A host that fails again soon after a transfer waits a minute for the next one.
            cluster.pass(Duration.ofSeconds(70));
        }
    }

    @RaftClusterTest(nodes = 3, simulated = true)
    void leavesAnIsolatedHost(RaftCluster cluster) throws IOException {
        start(cluster);
        var session = ShardClient.of(cluster::client, "tally", 1).openSession();
        write(session);
        assertThat(cluster.client("tally-0-of-1")).isEqualTo(cluster.client("tally-0-of-1"));
        cluster.isolate(leader(cluster));
        assertThatThrownBy(session.propose("a", Payload.of(-1))::join)
                .hasCauseInstanceOf(OutcomeUnknown.class);
        write(session);

        cluster.heal();
        cluster.pass(Duration.ofMinutes(11)); // longer than the session's timeout
        write(session);
    }

    @RaftClusterTest(nodes = 6, simulated = true)
    void worksWithoutAClientOnceTheShardIsBack(RaftCluster cluster) throws IOException {
        var session = start(cluster).openSession();
        write(session);
        move(cluster, SECOND);
        assertThatThrownBy(session.propose("a", Payload.of(-1))::join)
                .hasCauseInstanceOf(NotDone.class);
        move(cluster, FIRST);
        write(session);
    }

    @RaftClusterTest(nodes = 6, simulated = true)
    void wrappedReplicaIsLeftAfterOneRefusal(RaftCluster cluster) throws IOException {
        start(cluster);
        var session =
                ShardClient.of(group -> new Wrapper(cluster.client(group)), "tally", 1)
                        .openSession();
        write(session);
        move(cluster, SECOND);
        assertThatThrownBy(session.propose("a", Payload.of(-1))::join)
                .hasCauseInstanceOf(NotDone.class);
        write(session);
    }

    private static final class Wrapper extends ForwardingGroupClient {
        Wrapper(GroupClient delegate) {
            super(delegate);
        }

        @Override
        protected GroupClient wrap(GroupClient view) {
            return new Wrapper(view);
        }
    }

    private Shards start(RaftCluster cluster) throws IOException {
        for (String node : cluster.nodes()) {
            builder.start(cluster.host(node));
        }
        cluster.nodes().forEach(node -> Shards.on(cluster.host(node)).get(0).awaitReady().join());
        move(cluster, FIRST);
        return Shards.on(cluster.host("n1")).get(0);
    }

    private static void move(RaftCluster cluster, List<String> hosts) {
        Shards shards = Shards.on(cluster.host("n1")).get(0);
        shards.setHosts(hosts).join();
        shards.awaitSettled().join();
        cluster.pass(Duration.ofSeconds(10));
    }

    private static String leader(RaftCluster cluster) {
        return cluster.client("tally-0-of-1").status().node().value();
    }

    /** Checks that a burst of commands takes effect once, and in order. */
    private void write(ShardSession<Payload, Payload> session) {
        List<Long> values = LongStream.rangeClosed(written + 1, written + 5).boxed().toList();
        written += values.size();
        assertThat(values.stream().map(value -> session.propose("a", Payload.of(value))).toList())
                .map(call -> call.join().asLong())
                .isEqualTo(values);
    }
}
