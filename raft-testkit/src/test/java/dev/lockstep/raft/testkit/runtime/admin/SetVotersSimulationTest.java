package dev.lockstep.raft.testkit.runtime.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code setVoters} adds before it removes, and can be repeated on any replica. */
@Tag("simulation")
class SetVotersSimulationTest {
    private RaftCluster cluster;
    private ReplicatedGroup<Counter> group;
    private Consumer<Duration> sleeper;
    private int fewestVoters = Integer.MAX_VALUE;
    private long restoreMillis;

    private final class Counter implements StateMachine {
        private final long ownRestoreMillis = restoreMillis;
        private long count;

        @Override
        public Payload apply(Command command) {
            return Payload.of(++count);
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(count);
        }

        @Override
        public SnapshotSource snapshot() {
            long copy = count;
            return out -> out.writeLong(copy);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            sleeper.accept(Duration.ofMillis(ownRestoreMillis));
            count = in.readLong();
        }
    }

    private void start(int voters, long seed) {
        RaftListener watcher =
                new RaftListener() {
                    @Override
                    public void configurationChanged(GroupId id, Configuration now) {
                        fewestVoters = Math.min(fewestVoters, now.membership().voters().size());
                    }
                };
        cluster =
                RaftCluster.simulated(voters, seed)
                        .options(RaftOptions.defaults().with().keptLogBytes(0).build())
                        .listener(node -> watcher);
        sleeper = cluster.sleeper();
        group = cluster.open("g", Counter::new);
        group.onLeader().propose(Payload.EMPTY).join();
        pass(2_000);
        cluster.nodes().forEach(node -> group.on(node).snapshot().join());
        group.onLeader().ensureLeader(NodeId.of("n1")).join();
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private void add(int hosts, long millis) {
        restoreMillis = millis;
        for (int i = 0; i < hosts; i++) {
            cluster.add();
        }
        restoreMillis = 0;
    }

    private void pass(long millis) {
        cluster.pass(Duration.ofMillis(millis));
    }

    private static List<NodeId> ids(String nodes) {
        return Stream.of(nodes.split(" ", -1)).map(NodeId::of).toList();
    }

    private CompletableFuture<Configuration> set(String caller, String nodes) {
        return group.on(caller).setVoters(ids(nodes));
    }

    private static String names(List<ReplicaId> replicas) {
        return String.join(" ", replicas.stream().map(each -> each.node().value()).toList());
    }

    private Membership members() {
        return group.onLeader().members().membership();
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2", "n3", "n5"})
    void allVotersAreReplacedHoweverLongThatTakes(String caller) {
        start(2, 1);
        add(2, 40_000);
        add(1, 0);

        Configuration made = set(caller, "n3 n4").join();

        assertThat(names(made.membership().replicas())).isEqualTo("n3 n4");
        assertThat(fewestVoters).isEqualTo(2);
        for (String node : cluster.nodes()) {
            assertThat(set(node, "n4 n3").join()).isEqualTo(made);
        }
    }

    @Test
    void replicaThatWasRemovedLongAgoActsOnTheCurrentMembers() {
        start(5, 1);
        set("n5", "n1 n2 n3").join();
        cluster.waitUntil("n5 knows of its removal", group.on("n5")::isRemoved);
        set("n1", "n1 n2 n4").join();

        set("n5", "n1 n2 n3").join();

        assertThat(names(members().replicas())).isEqualTo("n1 n2 n3");
    }

    @Test
    void isolatedCallerDoesNotTrustItsOwnMembers() {
        start(3, 1);
        add(1, 0);
        cluster.isolate("n3");

        var call = set("n3", "n1 n2 n3");
        set("n1", "n1 n2 n4").join();

        assertThatThrownBy(call::join)
                .hasCauseInstanceOf(NotDone.class)
                .hasMessageContaining("no leader");
    }

    @Test
    void learnerIsPromotedIfListedAndOtherwiseStaysUnlessItIsJoining() {
        start(3, 1);
        add(2, 0);
        add(1, 600_000);
        var change = MembershipChange.builder().addLearner("n4").addLearner("n5").addVoter("n6");
        group.on("n1").changeMembers(change.build()).join();

        set("n2", "n1 n2 n4").join();

        assertThat(names(members().voters())).isEqualTo("n1 n2 n4");
        assertThat(names(members().learners())).isEqualTo("n5");
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1 n4", "n1 n3 n4"})
    void witnessStaysWhetherOrNotItIsListed(String wanted) {
        start(3, 1);
        List<NodeId> founders = ids("n1 n2 n3");
        cluster.host("n1").open("w", founders, new Counter());
        cluster.host("n2").open("w", founders, new Counter());
        RaftGroup witness = cluster.host("n3").openWitness("w", founders);
        cluster.host(cluster.add()).openWithoutBootstrap("w", new Counter());
        witness.awaitLeader().join();

        Configuration made = witness.setVoters(ids(wanted)).join();

        assertThat(names(made.membership().voters())).isEqualTo("n1 n3 n4");
    }

    @Test
    void unknownNodeRemovesNoVoter() {
        start(3, 1);

        assertThatThrownBy(set("n2", "n1 n2 typo")::join)
                .hasCauseInstanceOf(NotDone.class)
                .hasMessageContainingAll("removed no voter", "no new replica on typo");
        assertThatIllegalArgumentException().isThrownBy(() -> set("n2", "n1 n2 n2").join());
        assertThatIllegalArgumentException()
                .isThrownBy(() -> group.on("n1").setVoters(List.of()).join());
        assertThat(names(members().replicas())).isEqualTo("n1 n2 n3");
    }

    @Test
    void runningVotersStayWhileAListedOneIsDown() {
        start(5, 1);
        cluster.kill("n3");

        assertThatThrownBy(set("n2", "n1 n2 n3")::join)
                .hasMessageContaining("[n3] did not respond");
        assertThat(members().voters()).hasSize(5);

        var call = set("n2", "n1 n2 n3");
        pass(5_000);
        cluster.start("n3");
        assertThat(names(call.join().membership().voters())).isEqualTo("n1 n2 n3");
    }

    @Test
    void newNodeThatIsLostEndsTheCallButABriefLossDoesNot() {
        start(3, 1);
        add(1, 600_000);
        var call = set("n2", "n1 n2 n4");
        pass(20_000);
        cluster.isolate("n4");
        pass(5_000);
        cluster.heal();
        pass(20_000);
        assertThat(call).isNotDone();

        cluster.isolate("n4");

        assertThatThrownBy(call::join).hasMessageContaining("[n4] did not respond");
        assertThat(names(members().voters())).isEqualTo("n1 n2 n3");
    }

    @Test
    void deadVoterIsReplacedWhileAnotherIsDown() {
        start(5, 1);
        add(1, 0);
        List.of("n4", "n5").forEach(cluster::kill);

        set("n2", "n1 n2 n3 n5 n6").join();

        assertThat(names(members().voters())).isEqualTo("n1 n2 n3 n5 n6");
    }

    @Test
    void listedVoterThatHasLostItsDirectoryEndsTheCall() {
        start(5, 1);
        group.on("n3").close();
        group.on("n3").stopped().join();
        cluster.host("n3").removeThoughMember("g").join();
        cluster.host("n3").openWithoutBootstrap("g", new Counter());
        pass(2_000);

        assertThatThrownBy(set("n2", "n1 n2 n3")::join)
                .hasMessageContaining("n3 has lost its directory");
        assertThat(members().voters()).hasSize(5);
    }

    @Test
    void cancelledCallRemovesNoVoter() {
        start(3, 1);
        add(1, 5_000);
        var call = set("n2", "n1 n2 n4");
        pass(2_000);

        call.cancel(false);
        pass(30_000);

        assertThat(names(members().voters())).isEqualTo("n1 n2 n3 n4");
    }

    @Test
    void closingTheReplicaEndsTheCall() {
        start(3, 1);
        add(1, 600_000);
        var call = set("n2", "n1 n2 n4");
        pass(30_000);

        cluster.stop("n2");

        assertThatThrownBy(call::join)
                .hasCauseInstanceOf(NotDone.class)
                .hasMessageContaining("closed");
    }

    @Test
    void slowerOfTwoCallersThatDisagreeFails() {
        start(3, 1);
        add(1, 3_000);
        add(1, 60_000);

        var first = set("n1", "n1 n2 n4");
        var second = set("n2", "n1 n3 n5");
        first.join();

        assertThatThrownBy(second::join)
                .hasCauseInstanceOf(NotDone.class)
                .hasMessageContaining("another change");
        pass(90_000);
        assertThat(names(members().replicas())).isEqualTo("n1 n2 n4");
    }

    @Test
    void simultaneousShrinksDoNotCombineTheirRemovals() {
        start(5, 1);

        var calls = List.of(set("n2", "n1 n2 n3"), set("n4", "n1 n4 n5"));
        pass(30_000);

        assertThat(calls).filteredOn(CompletableFuture::isCompletedExceptionally).hasSize(1);
        assertThat(names(members().voters())).isIn("n1 n2 n3", "n1 n4 n5");
    }

    @Test
    void callsBeyondTheLimitAreRefusedUntilOneEnds() {
        start(3, 1);
        cluster.kill("n1");
        cluster.kill("n3");
        var calls = Stream.generate(() -> set("n2", "n1 n2 n3")).limit(100).toList();

        assertThatThrownBy(() -> set("n2", "n1 n2 n3").join()).hasCauseInstanceOf(Overloaded.class);
        assertThat(calls).noneMatch(CompletableFuture::isDone);

        calls.get(0).cancel(false);
        cluster.start("n3");
        cluster.start("n1");
        assertThat(names(set("n2", "n1 n2 n3").join().membership().voters())).isEqualTo("n1 n2 n3");
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(
                1, Long.getLong("setVoters.seeds", Boolean.getBoolean("lockstep.ci") ? 30 : 4));
    }

    private String threeOf(Random random) {
        List<String> nodes = new ArrayList<>(cluster.nodes());
        Collections.shuffle(nodes, random);
        return String.join(" ", nodes.subList(0, 3).stream().sorted().toList());
    }

    private String anyNode(Random random) {
        return cluster.nodes().get(random.nextInt(cluster.nodes().size()));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void concurrentCallersEndWithOneOfTheirLists(long seed) {
        Random random = new Random(seed * 0x9E3779B97F4A7C15L);
        start(4, seed);
        add(2, random.nextInt(2_000));
        List<String> lists = List.of(threeOf(random), threeOf(random), threeOf(random));

        var calls = lists.stream().map(wanted -> set(anyNode(random), wanted)).toList();
        pass(60_000);

        assertThat(calls).allMatch(CompletableFuture::isDone);
        assertThat(names(members().voters())).isIn(lists);
        assertThat(fewestVoters).isEqualTo(3);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void repetitionFinishesAnInterruptedCall(long seed) {
        Random random = new Random(seed * 0x9E3779B97F4A7C15L);
        start(3, seed);
        add(3, random.nextInt(3_000));
        String wanted = threeOf(random);
        String caller = anyNode(random);
        String lost = random.nextBoolean() ? caller : "n1";

        var unused = set(caller, wanted);
        pass(random.nextInt(3_000));
        cluster.kill(lost);
        pass(random.nextInt(3_000));
        cluster.start(lost);
        set(anyNode(random), wanted).join();
        pass(2_000);

        assertThat(names(members().replicas())).isEqualTo(wanted);
        assertThat(fewestVoters).isEqualTo(3);
        assertThat(group.onLeader().read(Payload.EMPTY).join()).isEqualTo(Payload.of(1));
    }
}
