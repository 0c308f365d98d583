package dev.lockstep.raft.shards;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.node.TypedCommand;
import dev.lockstep.raft.node.TypedQuery;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.RaftClusterTest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;

/** Uses shards as an application's test would. */
@Tag("slow")
class TestkitTest {
    private record Append(long value) implements TypedCommand<Long> {}

    private record Size() implements TypedQuery<Long> {}

    @RaftClusterTest(nodes = 3, simulated = true)
    void callsReturnTheirDeclaredResults(RaftCluster cluster) throws IOException {
        for (String node : cluster.nodes()) {
            Shards.builder("tally", 2).machine(group -> new Tally()).start(cluster.host(node));
        }
        Shards shards = Shards.on(cluster.host("n1")).get(0);
        shards.awaitReady().join();
        Codec<Append> commands =
                Codec.of(each -> Payload.of(each.value()), in -> new Append(in.asLong()));
        Codec<Size> queries = Codec.of(_ -> Payload.EMPTY, _ -> new Size());
        Codec<Number> counts = Codec.of(_ -> Payload.EMPTY, Payload::asLong);
        Codec<Number> sizes = Codec.of(_ -> Payload.EMPTY, in -> (long) Tally.parse(in).size());
        try (var session = shards.typed(new Codecs<>(commands, queries, counts)).openSession()) {
            long first = session.execute("a", new Append(7)).join();
            long second = session.execute(new byte[] {'a'}, new Append(8)).join();
            assertThat(List.of(first, second)).containsExactly(1L, 2L);
        }
        List<Long> all =
                shards.typed(new Codecs<>(commands, queries, sizes)).queryAll(new Size()).join();
        assertThat(all).containsExactlyInAnyOrder(0L, 2L);
    }

    @RaftClusterTest(nodes = 3, simulated = true)
    void sessionKeepsOrderAndOutlivesAnExpiry(RaftCluster cluster) throws IOException {
        cluster.options(
                RaftOptions.defaults().with().sessionTimeout(Duration.ofSeconds(30)).build());
        for (String node : cluster.nodes()) {
            Shards.builder("tally", 2).machine(group -> new Tally()).start(cluster.host(node));
        }
        Shards shards = Shards.on(cluster.host("n1")).get(0);
        shards.awaitReady().join();
        ShardSession<Payload, Payload> session = shards.openSession();

        List<CompletableFuture<Payload>> calls =
                LongStream.range(0, 4).mapToObj(i -> session.propose("a", Payload.of(i))).toList();
        assertThat(calls).map(call -> call.join().asLong()).containsExactly(1L, 2L, 3L, 4L);

        cluster.isolate("n1");
        cluster.pass(Duration.ofSeconds(90));
        cluster.heal();
        assertThatThrownBy(session.propose("a", Payload.of(4))::join)
                .hasMessageContaining("has ended");
        assertThat(session.propose("a", Payload.of(5)).join().asLong()).isEqualTo(5);

        session.close();
        assertThatThrownBy(session.propose("b", Payload.of(6))::join)
                .hasMessageContaining("closed");
    }

    @RaftClusterTest(nodes = 4, simulated = true)
    void shardThatReturnsToAHostReportsNoFault(RaftCluster cluster) throws IOException {
        List<Fault> faults = new ArrayList<>();
        RaftListener listener =
                new RaftListener() {
                    @Override
                    public void warned(GroupId group, Fault fault) {
                        if (fault != null) {
                            faults.add(fault);
                        }
                    }
                };
        cluster.listener(node -> listener);
        Shards.Builder builder = Shards.builder("tally", 4).machine(group -> new Tally());
        for (String node : cluster.nodes()) {
            builder.start(cluster.host(node), cluster::client);
        }
        Shards shards = Shards.on(cluster.host("n1")).get(0);
        shards.awaitReady().join();
        shards.setHosts(List.of("n1", "n2", "n3")).join();
        shards.awaitSettled().join();
        cluster.waitUntil("n4 has no shard", () -> cluster.host("n4").groups().size() == 1);
        faults.clear();

        assertThat(shards.setHosts(cluster.nodes()).join().copies()).isEqualTo(3);
        shards.awaitSettled().join();

        assertThat(faults).isEmpty();
    }

    @RaftClusterTest(nodes = 3, simulated = true)
    void hostIsReadyWhileADeployAddsTheSet(RaftCluster cluster) throws IOException {
        RaftHost host = cluster.host("n1");
        cluster.nodes().forEach(node -> cluster.host(node).open("earlier", new Tally()));
        Shards shards = Shards.builder("tally", 3).machine(group -> new Tally()).start(host);
        cluster.pass(Duration.ofSeconds(30));

        assertThat(shards.awaitReady()).isNotDone();
        assertThat(host.health().isReady()).as("%s", host.health()).isTrue();
    }

    @RaftClusterTest(nodes = 3, simulated = true)
    void hostThatIsCutOffStillBecomesUnready(RaftCluster cluster) throws IOException {
        Shards.Builder builder = Shards.builder("tally", 3).machine(group -> new Tally());
        for (String node : cluster.nodes()) {
            builder.start(cluster.host(node), cluster::client);
        }
        RaftHost host = cluster.host("n1");
        Shards.on(host).get(0).awaitReady().join();
        cluster.isolate("n1");

        cluster.waitUntil("no shard is ready", () -> host.health().notReady().size() == 3);
        for (int second = 0; second < 20; second++) {
            cluster.pass(Duration.ofSeconds(1));
            assertThat(host.health().notReady()).hasSize(3);
        }
    }

    @RaftClusterTest(nodes = 3, simulated = true)
    void growsAndRetiresTheFirstHosts(RaftCluster cluster) throws IOException {
        Shards.Builder builder = Shards.builder("tally", 12).machine(group -> new Tally());
        for (String node : cluster.nodes()) {
            builder.start(cluster.host(node), cluster::client);
        }
        Shards shards = Shards.on(cluster.host("n1")).get(0);
        shards.awaitReady().join();
        try (ShardSession<Payload, Payload> session = shards.openSession()) {
            for (long value = 0; value < 40; value++) {
                session.propose("key" + value, Payload.of(value)).join();
            }
        }
        for (int i = 0; i < 3; i++) {
            builder.start(cluster.host(cluster.add()), cluster::client).awaitReady().join();
        }

        assertThat(shards.setHosts(cluster.nodes()).join().copies()).isEqualTo(18);
        assertThat(shards.awaitSettled().join().hosts()).allMatch(host -> host.replicas() == 6);
        cluster.waitUntil(
                "leaders are even",
                () -> shards.status().hosts().stream().allMatch(host -> host.leaders() == 2));

        shards.setHosts(List.of("n4", "n5", "n6")).join();
        shards.awaitSettled().join();
        for (String node : List.of("n1", "n2", "n3")) {
            RaftHost host = cluster.host(node);
            cluster.waitUntil(
                    node + " has only the directory",
                    () -> host.groups().size() == 1 && host.unopened().isEmpty());
            cluster.kill(node);
        }
        Shards last = Shards.on(cluster.host("n6")).get(0);
        assertThat(last.readAll(Payload.EMPTY, ReadLevel.LINEARIZABLE).join())
                .flatMap(Tally::parse)
                .hasSize(40);
        cluster.waitUntil(
                "the directory has dropped the first hosts",
                () -> last.status().directory().learners().isEmpty());
        assertThat(last.status().directory().voters()).hasToString("[n4, n5, n6]");
    }
}
