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
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.runtime.admin.AdminCoordinator;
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
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A change that adds and removes voters promotes before it removes, or keeps a majority. */
@Tag("simulation")
class VoterSwapSimulationTest {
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

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2", "n3", "n4"})
    void newVotersGetTheirVotesBeforeTheOldOnesLeave(String caller) {
        start(3, 1);
        restoreMillis = 3_000;
        long index = group.onLeader().members().index();

        Configuration made = request(caller, swap("n1", "n2").expecting(index).build()).join();

        assertThat(names(made.membership().voters())).containsExactly("n3", "n4", "n5");
        assertThat(fewestVoters).isEqualTo(3);
    }

    @Test
    void joinAndDemoteAreASwapToo() {
        start(2, 1);
        restoreMillis = 3_000;

        request("n1", MembershipChange.builder().join(cluster.add()).demote("n2").build()).join();

        assertThat(names(members().voters())).containsExactly("n1", "n3");
        assertThat(fewestVoters).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n3"})
    void slowSwapOfAMajorityFailsAndCanBeRepeated(String caller) {
        start(3, 1);
        restoreMillis = 15_000;
        long index = group.onLeader().members().index();
        MembershipChange change = swap("n1", "n2").expecting(index).build();

        assertThatThrownBy(request(caller, change)::join)
                .hasCauseInstanceOf(NotDone.class)
                .hasMessageContainingAll("no voter was removed", "as learners", "repeat");
        assertThat(names(members().voters())).containsExactly("n1", "n2", "n3");
        group.onLeader().snapshot().join();
        pass(10_000);
        assertThat(names(members().voters())).containsExactly("n1", "n2", "n3", "n4", "n5");
        group.onLeader().propose(Payload.EMPTY).join();
        group.onLeader().snapshot().join();

        assertThat(names(request(caller, change).join().membership().voters()))
                .containsExactly("n3", "n4", "n5");
        assertThat(fewestVoters).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n3"})
    void slowSwapOfAMinorityGoesAheadWithinItsTimeout(String caller) {
        start(3, 1);
        restoreMillis = 15_000;

        var call = request(caller, swap("n2").build());
        pass(7_000);
        assertThat(call).isNotDone();

        assertThat(names(call.join().membership().joining())).containsExactly("n4");
        pass(10_000);
        assertThat(names(members().voters())).containsExactly("n1", "n3", "n4");
    }

    @ParameterizedTest
    @EnumSource(names = {"HALTS", "DIFFERS"})
    void faultyReleaseRemovesNoVoter(Flaw next) {
        start(3, 1);
        restoreMillis = 3_000;
        flaw = next;

        assertThatThrownBy(request("n3", swap("n2").build())::join)
                .hasCauseInstanceOf(NotDone.class)
                .hasMessageContaining(next == Flaw.HALTS ? "halted" : "differs");

        assertThat(names(members().voters())).containsExactly("n1", "n2", "n3");
    }

    @Test
    void deadVoterIsRemovedAtOnce() {
        start(3, 1);
        restoreMillis = 15_000;
        cluster.kill("n2");

        var call = request("n3", swap("n2").build());
        pass(1_500);

        assertThat(call).isCompleted();
        assertThat(names(members().voters())).containsExactly("n1", "n3");
    }

    @Test
    void briefLossOfTheLeavingMajorityDoesNotEndTheWait() {
        start(3, 1);
        restoreMillis = 3_000;
        MembershipChange change = swap("n2", "n3").build();
        pass(1_000);
        List.of("n2", "n3").forEach(cluster::kill); // the leader sees their connections close
        pass(200);

        var call = request("n1", change);
        pass(100);
        restoreMillis = 0;
        List.of("n2", "n3").forEach(cluster::start);

        assertThat(names(call.join().membership().voters())).containsExactly("n1", "n4", "n5");
        assertThat(fewestVoters).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void haltedNewcomerIsNoticedWhenItsHostExitsOrTheLeaderChanges(boolean exits) {
        start(3, 1);
        restoreMillis = 2_000;
        flaw = Flaw.HALTS;
        var call = request("n3", swap("n2").build());
        pass(7_500);

        if (exits) {
            cluster.stop("n4");
        } else {
            group.on("n1").transferLeadership(NodeId.of("n3")).join();
        }

        assertThatThrownBy(call::join).hasMessageContaining("halted");
        assertThat(names(members().voters())).containsExactly("n1", "n2", "n3");
    }

    @Test
    void briefLossOfANewcomerAtTheDeadlineDoesNotFailTheCall() {
        start(3, 1);
        restoreMillis = 15_000;
        var call = request("n1", swap("n2").build());
        pass(7_600);

        cluster.isolate("n4");
        pass(500);
        cluster.heal();

        assertThat(names(call.join().membership().joining())).containsExactly("n4");
    }

    @Test
    void anotherChangeMeanwhileFailsAGuardedSwap() {
        start(3, 1);
        restoreMillis = 3_000;
        var call = request("n3", swap("n2").expecting(group.onLeader().members().index()).build());
        pass(1_000);

        request("n1", MembershipChange.builder().addLearner(cluster.add()).build()).join();

        assertThatThrownBy(call::join).hasMessageContaining("not the expected");
        assertThat(names(members().voters())).containsExactly("n1", "n2", "n3");
    }

    /** Sends what the members lack, as a controller does, and returns whether it succeeded. */
    private boolean setMembers(String caller, List<String> wanted) {
        Configuration now = group.on(caller).members();
        List<String> present = names(now.membership().replicas());
        var change = MembershipChange.builder().expecting(now.index());
        wanted.stream().filter(node -> !present.contains(node)).forEach(change::addVoter);
        present.stream().filter(node -> !wanted.contains(node)).forEach(change::remove);
        return request(caller, change.build()).handle((made, failure) -> failure == null).join();
    }

    @ParameterizedTest
    @CsvSource({"n1, 14000, 3", "n3, 14000, 3", "n1, 40000, 1", "n3, 40000, 1"})
    void removalsThatAControllerRepeatsWaitWithinTheirTimeout(
            String caller, long millis, int fewest) {
        start(3, 1);
        restoreMillis = millis;
        List<String> wanted = List.of(caller, cluster.add(), cluster.add());

        assertThat(setMembers(caller, wanted)).isFalse();
        assertThat(setMembers(caller, wanted)).isTrue();
        pass(40_000);

        assertThat(names(members().voters())).isEqualTo(wanted);
        assertThat(fewestVoters).isEqualTo(fewest);
    }

    @Test
    void newcomersVoteAlthoughTheCallerHasGone() {
        start(3, 1);
        restoreMillis = 3_000;
        var unused = request("n3", swap("n1", "n2").build());
        pass(1_500);

        cluster.kill("n3");
        pass(10_000);

        assertThat(names(members().voters())).containsExactly("n1", "n2", "n3", "n4", "n5");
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

    private MembershipChange swapThatHasTimedOut() {
        start(3, 1);
        restoreMillis = 15_000;
        MembershipChange change = swap("n2", "n3").build();
        assertThatThrownBy(request("n1", change)::join).hasCauseInstanceOf(NotDone.class);
        pass(20_000);
        restoreMillis = 0;
        return change;
    }

    @Test
    void repeatedSwapKeepsTheOldVotersWhileANewOneIsDown() {
        MembershipChange change = swapThatHasTimedOut();
        cluster.kill("n5");
        pass(5_000);

        assertThatThrownBy(request("n1", change)::join).hasMessageContaining("does not respond");
        assertThat(members().voters()).hasSize(5);

        cluster.start("n5");
        assertThat(names(request("n1", change).join().membership().voters()))
                .containsExactly("n1", "n4", "n5");
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 4, 5})
    void overlappingSwapsBothSucceed(int voters) {
        start(voters, 1);
        String one = cluster.add();
        String other = cluster.add();
        request("n1", MembershipChange.builder().addLearner(one).addLearner(other).build()).join();
        pass(3_000);

        var first = request("n3", MembershipChange.builder().addVoter(one).remove("n1").build());
        pass(20);
        var second = request("n3", MembershipChange.builder().addVoter(other).remove("n2").build());
        first.join();
        second.join();

        assertThat(names(members().voters())).hasSize(voters).contains(one, other);
        assertThat(fewestVoters).isEqualTo(voters);
    }

    @Test
    void newcomersOfASwapCanBePromotedOneByOne() {
        swapThatHasTimedOut();

        for (String node : List.of("n4", "n5")) {
            var promoted = request("n1", MembershipChange.builder().promote(node).build()).join();
            assertThat(names(promoted.membership().voters())).contains(node);
        }
        var removals = MembershipChange.builder().remove("n2").remove("n3").build();

        assertThat(names(request("n1", removals).join().membership().voters()))
                .containsExactly("n1", "n4", "n5");
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 60_000})
    void newcomersOfAFailedSwapCanBeAddedOneByOne(long pauseMillis) {
        start(3, 1);
        restoreMillis = 20_000;
        assertThatThrownBy(request("n1", swap("n2", "n3").build())::join)
                .hasCauseInstanceOf(NotDone.class);
        pass(pauseMillis);

        for (String node : List.of("n4", "n5")) {
            request("n1", MembershipChange.builder().addVoter(node).build()).join();
            assertAddIsRefused(node);
        }
        pass(60_000);
        var removals = MembershipChange.builder().remove("n2").remove("n3").build();

        assertThat(names(request("n1", removals).join().membership().voters()))
                .containsExactly("n1", "n4", "n5");
    }

    @Test
    void addOfAMemberThatNoFailedSwapHasLeftIsRefused() {
        start(3, 1);
        request("n1", swap("n2").build()).join();
        request("n1", MembershipChange.builder().addVoter(cluster.add()).build()).join();

        List.of("n1", "n4", "n5").forEach(this::assertAddIsRefused);
    }

    @Test
    void addOfANewcomerThatDiedAsAVoterIsRefused() {
        swapThatHasTimedOut();
        cluster.stop("n4");
        pass(30_000);

        assertAddIsRefused("n4");
    }

    private void assertAddIsRefused(String node) {
        assertThatThrownBy(request("n1", MembershipChange.builder().addVoter(node).build())::join)
                .hasMessageContaining("already a member");
    }

    @Test
    void swapIsFinishedByPromotingItsNewcomers() {
        swapThatHasTimedOut();
        var rest = MembershipChange.builder().promote("n4").promote("n5").remove("n2").remove("n3");

        assertThat(names(request("n1", rest.build()).join().membership().voters()))
                .containsExactly("n1", "n4", "n5");

        var again = request("n1", MembershipChange.builder().promote("n4").remove("n5").build());
        assertThatThrownBy(again::join).hasMessageContaining("not a learner");
    }

    @Test
    void promotionsWaitForTheSlowerNewcomerOfASwap() {
        start(3, 1);
        var change = swap("n2");
        restoreMillis = 15_000;
        change.addVoter(cluster.add()).remove("n3");
        assertThatThrownBy(request("n1", change.build())::join).hasCauseInstanceOf(NotDone.class);
        var rest = MembershipChange.builder().promote("n4").promote("n5").remove("n2").remove("n3");

        assertThat(names(request("n1", rest.build()).join().membership().voters()))
                .containsExactly("n1", "n4", "n5");
    }

    @Test
    void swapIsRepeatedAfterAnotherChange() {
        MembershipChange change = swapThatHasTimedOut();
        request("n1", MembershipChange.builder().addLearner(cluster.add()).build()).join();

        assertThat(names(request("n1", change).join().membership().voters()))
                .containsExactly("n1", "n4", "n5");
    }

    @ParameterizedTest
    @CsvSource({"2, false", "2, true", "3, false", "3, true", "5, false"})
    void swapForTheNewcomerOfAFinishedSwapIsRefused(int voters, boolean restartsFromSnapshots) {
        start(voters, 1);
        String added = cluster.add();
        request("n1", MembershipChange.builder().addVoter(added).demote("n2").build()).join();
        if (restartsFromSnapshots) {
            restartFromSnapshots();
        }

        var call = request("n1", MembershipChange.builder().addVoter(added).remove("n1").build());

        assertThatThrownBy(call::join).hasMessageContaining("already a member");
        assertThat(members().voters()).hasSize(voters);
    }

    private void restartFromSnapshots() {
        group.onLeader().propose(Payload.EMPTY).join();
        pass(1_000);
        cluster.nodes().forEach(node -> group.on(node).snapshot().join());
        cluster.nodes().forEach(cluster::stop);
        cluster.nodes().forEach(cluster::start);
    }

    @Test
    void swapIsRepeatedAfterARestartFromSnapshots() {
        MembershipChange change = swapThatHasTimedOut();
        restartFromSnapshots();

        assertThat(names(request("n1", change).join().membership().voters()))
                .containsExactly("n1", "n4", "n5");
    }

    @ParameterizedTest
    @CsvSource({"2, 1, n2", "3, 1, n2 n3", "4, 2, n2 n3", "5, 2, n2 n3 n4"})
    void swapOfAnySizeIsRepeatedAfterAnotherChangeAndARestart(
            int voters, int added, String leaving) {
        start(voters, 1);
        restoreMillis = 15_000;
        var change = MembershipChange.builder();
        for (int i = 0; i < added; i++) {
            change.addVoter(cluster.add());
        }
        List<String> old = List.of(leaving.split(" "));
        old.forEach(change::remove);
        assertThatThrownBy(request("n1", change.build())::join).hasCauseInstanceOf(NotDone.class);
        pass(20_000);
        restoreMillis = 0;
        request("n1", MembershipChange.builder().addLearner(cluster.add()).build()).join();
        if (voters != 3) {
            restartFromSnapshots();
        }

        request("n1", change.build()).join();

        assertThat(names(members().voters())).hasSize(voters + added - old.size());
    }

    @Test
    void interruptedSwapIsRepeatedAfterTheRemovalOfAnotherVoter() {
        start(4, 1);
        restoreMillis = 3_000;
        MembershipChange change = swap("n2").build();
        var unused = request("n3", change);
        pass(1_500);
        cluster.kill("n3");
        pass(10_000);
        request("n1", MembershipChange.builder().remove("n3").build()).join();

        assertThat(names(request("n1", change).join().membership().voters()))
                .containsExactly("n1", "n4", "n5");
    }

    @Test
    void swapForAVoterThatIsOlderThanTheLeavingOneIsRefused() {
        start(1, 1);
        for (int i = 0; i < 2; i++) {
            String added = cluster.add();
            request("n1", MembershipChange.builder().addVoter(added).build()).join();
            group.on("n1").awaitVoter(NodeId.of(added)).join();
        }

        var call = request("n1", MembershipChange.builder().addVoter("n2").remove("n3").build());

        assertThatThrownBy(call::join).hasMessageContaining("already a member");
    }

    @Test
    void onlyASwapThatLeavesFewerVotersWarns() {
        start(3, 1);
        try (var log = new LoggedLines(AdminCoordinator.class)) {
            cluster.kill("n2");
            pass(5_000);
            request("n1", swap("n2").build()).join();
            pass(10_000);
            assertThat(log.warnings()).isEmpty();

            request("n1", MembershipChange.builder().addVoter("n4").remove("n3").build()).join();

            assertThat(log.warnings())
                    .singleElement()
                    .asString()
                    .contains("found 3 voters, and has left 2");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void swapForAVoterThatItHasNotAddedIsRefused(boolean restartsFromSnapshots) {
        start(3, 1);
        if (restartsFromSnapshots) {
            request("n1", MembershipChange.builder().addLearner(cluster.add()).build()).join();
            restartFromSnapshots();
        }

        var call = request("n1", MembershipChange.builder().addVoter("n3").remove("n2").build());

        assertThatThrownBy(call::join).hasMessageContaining("already a member");
        assertThat(names(members().voters())).containsExactly("n1", "n2", "n3");
    }

    @Test
    void voterThatWasJustDemotedIsPromotedAgainByASwap() {
        start(3, 1);
        request("n1", MembershipChange.builder().addVoter(cluster.add()).build()).join();
        group.on("n1").awaitVoter(NodeId.of("n4")).join();
        request("n1", MembershipChange.builder().demote("n4").build()).join();

        request("n1", MembershipChange.builder().addVoter("n4").remove("n2").build()).join();

        assertThat(names(members().voters())).containsExactly("n1", "n3", "n4");
    }

    @Test
    void removalOfItsNewcomerFailsAGuardedSwap() {
        start(3, 1);
        restoreMillis = 15_000;
        var call = request("n3", swap("n2").expecting(group.onLeader().members().index()).build());
        pass(1_000);

        request("n1", MembershipChange.builder().remove("n4").build()).join();

        assertThatThrownBy(call::join).hasMessageContaining("not the expected");
    }

    @Test
    void swapThatCannotSucceedAddsNoLearner() {
        start(3, 1);

        assertThatThrownBy(request("n1", swap("n1", "n2", "n3").build())::join)
                .hasMessageContaining("no voters");

        assertThat(members().learners()).isEmpty();
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Boolean.getBoolean("lockstep.ci") ? 60 : 6);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void votersNeverFallBelowAMajorityOfTheFormerOnes(long seed) {
        Random random = new Random(seed * 0x9E3779B97F4A7C15L);
        int voters = 3 + random.nextInt(3);
        start(voters, seed);
        List<String> old = new ArrayList<>(cluster.nodes());
        Collections.shuffle(old, random);
        restoreMillis = random.nextInt(14_000);
        int leaving = 1 + random.nextInt(Math.min(3, voters - 1));
        MembershipChange change = swap(old.subList(0, leaving).toArray(String[]::new)).build();
        String caller = old.get(voters - 1);

        var call = request(caller, change);
        pass(random.nextInt(9_000));
        String lost = cluster.nodes().get(random.nextInt(cluster.nodes().size()));
        cluster.kill(lost);
        pass(random.nextInt(3_000));
        cluster.start(lost);
        pass(40_000);
        if (names(members().voters()).contains(old.get(0))) {
            assertThat(call).isCompletedExceptionally();
            request(caller, change).join();
        }

        assertThat(names(members().voters()))
                .hasSize(voters)
                .doesNotContainAnyElementsOf(old.subList(0, leaving));
        assertThat(2 * fewestVoters).isGreaterThan(voters);
        assertThat(group.onLeader().read(Payload.EMPTY).join()).isEqualTo(Payload.of(1));
    }
}
