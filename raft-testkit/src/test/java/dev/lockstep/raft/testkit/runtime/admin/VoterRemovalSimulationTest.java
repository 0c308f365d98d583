package dev.lockstep.raft.testkit.runtime.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.ReadLevel;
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
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Running voters keep their votes until their successors have theirs. */
@Tag("simulation")
class VoterRemovalSimulationTest {
    private RaftCluster cluster;
    private ReplicatedGroup<Counter> group;
    private Consumer<Duration> sleeper;
    private int fewestVoters = Integer.MAX_VALUE;

    // The release of the next replica.
    private long restoreMillis;
    private Flaw flaw = Flaw.NONE;

    enum Flaw {
        NONE,
        HALTS,
        DIFFERS
    }

    private final class Counter implements StateMachine {
        private final Flaw ownFlaw = flaw;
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
            count = in.readLong() + (ownFlaw == Flaw.DIFFERS ? 1 : 0);
            if (ownFlaw == Flaw.HALTS) {
                throw new IllegalStateException("a field is missing");
            }
        }

        @Override
        public OptionalLong stateHash() {
            return OptionalLong.of(count);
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
        if (!group.leader().equals("n1")) {
            group.onLeader().transferLeadership(NodeId.of("n1")).join();
        }
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private void pass(long millis) {
        cluster.pass(Duration.ofMillis(millis));
    }

    private MembershipChange.Builder swap(String... leaving) {
        MembershipChange.Builder change = MembershipChange.builder();
        for (String node : leaving) {
            change.addVoter(cluster.add()).remove(node);
        }
        return change;
    }

    private CompletableFuture<Configuration> request(String caller, MembershipChange change) {
        return group.on(caller).changeMembers(change);
    }

    private static List<String> names(List<ReplicaId> replicas) {
        return replicas.stream().map(each -> each.node().value()).toList();
    }

    private Membership members() {
        return group.onLeader().members().membership();
    }

    private void assertRefusedAtOnce(String caller, MembershipChange.Builder change) {
        Membership before = members();
        var call = request(caller, change.build());
        pass(500);

        assertThat(call).isCompletedExceptionally();
        assertThatThrownBy(call::join)
                .hasCauseInstanceOf(NotDone.class)
                .hasMessageContaining("setVoters");
        assertThat(members()).isEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n3", "n4"})
    void swapOfARunningVoterIsRefused(String caller) {
        start(3, 1);

        assertRefusedAtOnce(caller, swap("n2"));
        assertRefusedAtOnce(caller, MembershipChange.builder().join("n4").demote("n1"));
        assertRefusedAtOnce(caller, MembershipChange.builder().replace("n2").remove("n3"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deadVoterIsSwapped(boolean led) {
        start(3, 1);
        restoreMillis = 15_000;
        String dead = led ? "n1" : "n2";
        cluster.kill(dead);
        pass(led ? 0 : 2_000); // until then, its last response shows the same leader that it runs

        Configuration made = request("n3", swap(dead).build()).join();

        assertThat(names(made.membership().voters())).hasSize(2).doesNotContain(dead);
        assertThat(names(made.membership().joining())).containsExactly("n4");
    }

    @Test
    void newLeaderFindsOutThatAVoterIsSilent() {
        start(5, 1);
        MembershipChange change = swap("n1").build();
        pass(1_000);
        cluster.isolate("n1");
        cluster.waitUntil(
                "another node leads",
                () ->
                        !"n1".equals(String.valueOf(group.on("n3").status().leader()))
                                && group.on("n3").status().leader() != null);

        assertThat(names(request("n3", change).join().membership().voters()))
                .hasSize(4)
                .doesNotContain("n1");
    }

    @Test
    void usedSpareShrinksNoGroup() {
        start(3, 1);
        cluster.kill("n2");
        request("n1", swap("n2").build()).join();
        pass(10_000);

        assertRefusedAtOnce("n1", MembershipChange.builder().addVoter("n4").remove("n3"));
        cluster.kill("n3");
        pass(500);
        var call = request("n1", MembershipChange.builder().addVoter("n4").remove("n3").build());
        assertThatThrownBy(call::join).hasMessageContaining("already a member");
    }

    @Test
    void briefLossOfTheLeavingMajorityAllowsNoSwap() {
        start(3, 1);
        MembershipChange change = swap("n2", "n3").build();
        pass(1_000);
        List.of("n2", "n3").forEach(cluster::kill); // the leader sees their connections close
        pass(200);

        var call = request("n1", change);
        pass(100);
        List.of("n2", "n3").forEach(cluster::start);

        assertThatThrownBy(call::join).hasMessageContaining("setVoters");
        assertThat(names(members().voters())).containsExactly("n1", "n2", "n3");
    }

    @Test
    void comparedLearnerTakesARunningVotersPlaceInOneChange() {
        start(3, 1);
        request("n1", MembershipChange.builder().addLearner(cluster.add()).build()).join();

        request("n1", MembershipChange.builder().promote("n4").remove("n2").build()).join();

        assertThat(names(members().voters())).containsExactly("n1", "n3", "n4");
        assertThat(fewestVoters).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n3"})
    void removalOfAMajorityNeverSkipsItsWait(String caller) {
        start(3, 1);
        restoreMillis = 15_000;
        var additions = MembershipChange.builder().addVoter(cluster.add()).addVoter(cluster.add());
        request("n1", additions.build()).join();
        var removals = MembershipChange.builder().remove("n1").remove("n2").build();

        assertThatThrownBy(request(caller, removals)::join)
                .hasCauseInstanceOf(NotDone.class)
                .hasMessageContainingAll("[n4, n5] can vote", "setVoters");
        request(caller, removals).join();

        assertThat(names(members().voters())).containsExactly("n3", "n4", "n5");
        assertThat(fewestVoters).isEqualTo(3);
    }

    @Test
    void witnessIsNoCopyThatRemains() {
        start(3, 1);
        List<NodeId> founders = cluster.nodes().stream().map(NodeId::of).toList();
        RaftGroup first = cluster.host("n1").open("w", founders, new Counter());
        RaftGroup second = cluster.host("n2").open("w", founders, new Counter());
        cluster.host("n3").openWitness("w", founders);
        first.propose(Payload.EMPTY).join();
        pass(2_000);
        List.of(first, second).forEach(each -> each.snapshot().join());
        String added = cluster.add();
        restoreMillis = 15_000;
        cluster.host(added).openWithoutBootstrap("w", new Counter());
        first.changeMembers(MembershipChange.builder().addVoter(added).build()).join();

        assertThatThrownBy(
                        first.changeMembers(MembershipChange.builder().remove("n2").build())::join)
                .hasMessageContaining("too few voters would remain");
    }

    @ParameterizedTest
    @CsvSource({"HALTS, n2 n3", "DIFFERS, n2 n3", "NONE, n2"})
    void failedJoinerDelaysNoRemovalAndRunningOneNoneOfAMinority(Flaw next, String leaving) {
        start(3, 1);
        restoreMillis = next == Flaw.NONE ? 60_000 : 0;
        flaw = next;
        request("n1", MembershipChange.builder().addVoter(cluster.add()).build()).join();
        pass(5_000);
        var change = MembershipChange.builder();
        List.of(leaving.split(" ")).forEach(change::remove);

        var call = request("n1", change.build());
        pass(500);

        assertThat(call).isCompleted();
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2"})
    void removedReplicaFailsItsCallsAtOnceUntilItIsAddedAgain(String node) {
        start(3, 1);
        request("n3", MembershipChange.builder().remove(node).build()).join();
        RaftGroup removed = group.on(node);
        cluster.waitUntil("it has no leader", () -> removed.status().leader() == null);

        var ready = removed.awaitLeader();
        var calls =
                List.of(
                        removed.propose(Payload.EMPTY),
                        removed.read(Payload.EMPTY),
                        removed.renewingSession().propose(Payload.EMPTY));
        pass(10);

        for (var call : calls) {
            assertThat(call).isDone();
            assertThatThrownBy(call::join)
                    .hasCauseInstanceOf(NotDone.class)
                    .hasMessageContaining("was removed");
        }
        assertThat(removed.read(Payload.EMPTY, ReadLevel.LOCAL).join()).isEqualTo(Payload.of(1));
        assertThat(ready).isNotDone();

        request(node, MembershipChange.builder().addVoter(node).build()).join();
        assertThat(removed.propose(Payload.EMPTY).join()).isEqualTo(Payload.of(2));
    }

    @Test
    void replicaThatWasRemovedWhileItWasDownFindsOut() {
        start(3, 1);
        cluster.stop("n2");
        request("n1", MembershipChange.builder().remove("n2").build()).join();
        pass(10_000);
        cluster.start("n2");

        var call = group.on("n2").propose(Payload.EMPTY);
        pass(4_000);

        assertThat(call).isDone();
        assertThatThrownBy(call::join).hasMessageContaining("was removed");
    }

    @Test
    void callOfANewReplicaWaitsUntilItIsAdded() {
        start(3, 1);
        String added = cluster.add();
        var call = group.on(added).propose(Payload.EMPTY);
        pass(5_000);

        request("n1", MembershipChange.builder().addVoter(added).build()).join();

        assertThat(call.join()).isEqualTo(Payload.of(2));
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Boolean.getBoolean("lockstep.ci") ? 60 : 6);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void removalsBesideRunningJoinersKeepAMajorityOfTheFormerVoters(long seed) {
        Random random = new Random(seed * 0x9E3779B97F4A7C15L);
        int voters = 3 + random.nextInt(3);
        start(voters, seed);
        List<String> old = new ArrayList<>(cluster.nodes());
        Collections.shuffle(old, random);
        restoreMillis = random.nextInt(25_000);
        List<String> leaving = old.subList(0, 1 + random.nextInt(Math.min(3, voters - 1)));
        var additions = MembershipChange.builder();
        var removals = MembershipChange.builder();
        leaving.forEach(node -> additions.addVoter(cluster.add()));
        leaving.forEach(removals::remove);
        String caller = old.getLast();
        request(caller, additions.build()).join();

        var call = request(caller, removals.build());
        pass(random.nextInt(9_000));
        String lost = old.get(random.nextInt(voters));
        cluster.kill(lost);
        pass(random.nextInt(3_000));
        cluster.start(lost);
        pass(60_000);
        if (names(members().voters()).contains(leaving.getFirst())) {
            assertThat(call).isCompletedExceptionally();
            request(caller, removals.build()).join();
        }

        assertThat(names(members().voters())).hasSize(voters).doesNotContainAnyElementsOf(leaving);
        assertThat(2 * fewestVoters).isGreaterThan(voters);
        assertThat(group.onLeader().read(Payload.EMPTY).join()).isEqualTo(Payload.of(1));
    }
}
