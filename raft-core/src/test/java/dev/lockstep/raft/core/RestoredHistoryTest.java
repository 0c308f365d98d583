package dev.lockstep.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.core.HistoryWorld.Host;
import dev.lockstep.raft.core.history.Lineage;
import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipFormat;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Tag;

/** A group that was restored from a backup meets its predecessor. The repetition is the seed. */
@Tag("simulation")
class RestoredHistoryTest {
    private static final int SEEDS = 12;
    private static final Entry DATA = new Entry(7, 1, EntryKind.COMMAND, 0, Payload.of("data"));
    private static final Founding OLD =
            new Founding(
                    new UUID(1, 1),
                    Membership.ofVoters(List.of(id(1, 1), id(2, 1), id(3, 1))),
                    true);
    private static final Founding RESTORED =
            new Founding(
                    Lineage.restored(OLD.uuid(), -1), Membership.ofVoters(List.of(id(1, 2))), true);

    private HistoryWorld world;

    @BeforeEach
    void createWorld(RepetitionInfo repetition) {
        world = new HistoryWorld(repetition.getCurrentRepetition(), 3);
    }

    @RepeatedTest(SEEDS)
    void healthyGroupThatIsElectingContinues() {
        List<Host> healthy = List.of(start(2, OLD), start(3, OLD));
        Host mistaken = start(1, RESTORED);
        assertMistakeHalts(mistaken, healthy);
        assertThat(mistaken.hasLed).isFalse();
    }

    @RepeatedTest(SEEDS)
    void healthyGroupThatIsReachedLateContinues() {
        List<Host> healthy = List.of(start(2, OLD), start(3, OLD));
        Host mistaken = start(1, RESTORED);
        mistaken.isolated = true;
        world.settle();
        world.settle();
        assertThat(world.leaders()).hasSize(2);
        mistaken.isolated = false;
        world.connectAll();
        assertMistakeHalts(mistaken, healthy);
    }

    @RepeatedTest(SEEDS)
    void groupThatLacksItsQuorumForAWhileContinues() {
        Host survivor = start(2, OLD);
        Host mistaken = start(1, RESTORED);
        world.settle();
        world.settle();
        assertThat(mistaken.core().survivorsOfRestore()).containsExactly(NodeId.of("n2"));

        assertMistakeHalts(mistaken, List.of(survivor, start(3, OLD)));
        assertThat(mistaken.hasLed).isFalse();
    }

    @RepeatedTest(SEEDS)
    void majorityThatReturnsBeforeTheRestoreIsConfirmedContinues() {
        Host restored = start(1, RESTORED);
        world.settle();
        world.settle();
        assertThat(world.leaders()).containsExactly(restored);
        assertMistakeHalts(restored, List.of(start(2, OLD), start(3, OLD)));
    }

    @RepeatedTest(SEEDS)
    void lostMajorityThatReturnsAfterAMemberWasAddedHalts() {
        Membership grown =
                new Membership(List.of(id(1, 2)), List.of(), List.of(id(4, 2)), List.of());
        Entry added = new Entry(7, 2, EntryKind.CONFIGURATION, 0, MembershipFormat.encode(grown));
        Host restored =
                world.start(
                        id(1, 2),
                        new SimDisk(RESTORED, new HardState(7, null), List.of(DATA, added)));
        world.settle();
        List<Host> old = List.of(start(2, OLD), start(3, OLD));
        world.settle();
        assertThat(world.leaders()).containsExactly(restored);
        assertThat(old).allMatch(host -> host.core().role() == Role.HALTED);
    }

    private Host restore(int node) {
        Membership alone = Membership.ofVoters(List.of(id(node, 2)));
        return start(
                node, new Founding(Lineage.restored(OLD.uuid(), (long) node << 48), alone, true));
    }

    @RepeatedTest(SEEDS)
    void laterRestoresOnOtherHostsHaltAndTheFirstSurvivesItsRestart() {
        Host first = restore(2);
        world.settle();
        world.settle();

        List<Host> later = List.of(restore(1), restore(3));
        world.settle();
        assertThat(world.leaders()).containsExactly(first);
        first.crash();
        first.start();
        world.settle();
        world.settle();

        assertThat(world.leaders()).containsExactly(first);
        assertThat(later)
                .noneMatch(host -> host.hasLed)
                .allMatch(host -> host.core().fault().message().contains("drop-group"));
    }

    private Host restoreFromBackupOf(Host first, int node) {
        UUID history = first.core().foundingState().founding().uuid();
        Membership alone = Membership.ofVoters(List.of(id(node, 2)));
        return start(node, new Founding(Lineage.restored(history, 5), alone, true));
    }

    @RepeatedTest(SEEDS)
    void restoreFromABackupOfTheServingRestoreHalts() {
        Host first = restore(2);
        world.settle();
        world.settle();
        Host later = restoreFromBackupOf(first, 1);
        world.settle();
        world.settle();

        assertThat(world.leaders()).containsExactly(first);
        assertThat(later.hasLed).isFalse();
        assertThat(later.core().fault().message()).contains("drop-group");
    }

    @RepeatedTest(SEEDS)
    void servingRestoreThatStepsDownLeadsAgainBesideThoseThatYielded() {
        Host first = restore(2);
        world.settle();
        world.settle();
        restoreFromBackupOf(first, 1);
        restore(3);
        world.settle();

        assertLeadsAgainAfterStepDown(first);
    }

    @RepeatedTest(SEEDS)
    void restoreWhoseResponseArrivesAfterTheElectionIsForgottenToo() {
        Host first = restore(2);
        world.settle();
        world.settle();
        Host later = restore(1);
        FoundingState late = later.core().foundingState();
        world.settle();
        first.receive(later.id, late);

        assertThat(late.answer()).isTrue();
        assertLeadsAgainAfterStepDown(first);
    }

    private void assertLeadsAgainAfterStepDown(Host leader) {
        leader.resign(); // as a clean stop does
        assertThat(leader.core().role()).isEqualTo(Role.FOLLOWER);
        world.settle();
        assertThat(world.leaders()).containsExactly(leader);
    }

    @RepeatedTest(SEEDS)
    void servingRestoreContinuesIfAnOldReplicaReturnsAfterASecondRestore() {
        Host first = restore(2);
        world.settle();
        world.settle();
        restoreFromBackupOf(first, 1);
        world.settle();
        start(3, OLD);
        world.settle();

        assertThat(world.leaders()).containsExactly(first);
    }

    @RepeatedTest(SEEDS)
    void servingRestoreContinuesIfAnOldReplicaReturnsBeforeASecondRestore() {
        Host first = restore(2);
        world.settle();
        world.settle();
        start(3, OLD);
        world.settle();
        Host later = restoreFromBackupOf(first, 1);
        world.settle();

        assertThat(world.leaders()).containsExactly(first);
        assertThat(later.core().role()).isEqualTo(Role.HALTED);
    }

    @RepeatedTest(SEEDS)
    void lostRestoreThatReturnsYieldsToTheOneFromItsBackup() {
        Host lost = restore(2);
        lost.isolated = true;
        Host later = restoreFromBackupOf(lost, 1);
        world.settle();
        world.settle();
        assertThat(world.leaders()).hasSize(2);

        lost.isolated = false;
        world.connectAll();
        world.settle();

        assertThat(world.leaders()).containsExactly(later);
        assertLeadsAgainAfterStepDown(later);
    }

    @RepeatedTest(SEEDS)
    void lostRestoreThatReturnsWhileItsSuccessorRestartsYields() {
        Host lost = restore(2);
        lost.isolated = true;
        Host later = restoreFromBackupOf(lost, 1);
        world.settle();
        world.settle();
        later.crash();
        lost.isolated = false;

        later.start();
        world.connectAll();
        world.settle();

        assertThat(lost.core().role()).isEqualTo(Role.HALTED);
        assertThat(world.leaders()).containsExactly(later);
    }

    @RepeatedTest(SEEDS)
    void lostRestoreYieldsToARestartedSuccessorThatDoesNotHearIt() {
        Host lost = restore(2);
        lost.isolated = true;
        Host later = restoreFromBackupOf(lost, 1);
        world.settle();
        world.settle();
        later.crash();
        lost.isolated = false;
        later.receivesNothing = true;

        later.start();
        world.settle();
        world.settle();

        assertThat(lost.core().role()).isEqualTo(Role.HALTED);
        assertThat(world.leaders()).containsExactly(later);
    }

    @RepeatedTest(SEEDS)
    void servingRestoreContinuesWhenAnotherOfTheSameBackupRestarts() {
        Host first = restore(2);
        first.isolated = true;
        Host other = restore(1);
        world.settle();
        world.settle();
        other.crash();
        first.isolated = false;

        other.start();
        world.settle();

        assertThat(other.core().role()).isEqualTo(Role.HALTED);
        assertLeadsAgainAfterStepDown(first);
    }

    @RepeatedTest(SEEDS)
    void restoreThatRestartsDoesNotWaitForOneThatHasHalted() {
        Host first = restore(2);
        startEmpty(3);
        world.settle();
        world.settle();
        Host other = restore(1);
        world.settle();
        assertThat(other.core().role()).isEqualTo(Role.HALTED);

        first.crash();
        first.start();
        world.run(50);

        assertThat(world.leaders()).containsExactly(first);
    }

    @RepeatedTest(SEEDS)
    void lostRestoreYieldsToItsSuccessorButNotToAHostThatWaitsToJoinIt() {
        Host lost = restore(2);
        lost.isolated = true;
        Host later = restoreFromBackupOf(lost, 1);
        startEmpty(3);
        world.settle();
        world.settle();
        assertThat(world.leaders()).hasSize(2);

        later.isolated = true;
        lost.isolated = false;
        world.connectAll();
        world.settle();

        assertThat(lost.core().fault()).isNull();

        later.isolated = false;
        world.connectAll();
        world.settle();

        assertThat(world.leaders()).containsExactly(later);
    }

    @RepeatedTest(SEEDS)
    void newRestoreThatListsOnlyItselfWaitsForOthersToConnect(RepetitionInfo repetition) {
        world = new HistoryWorld(repetition.getCurrentRepetition(), 1);
        Host first = restore(2);
        world.settle();
        world.settle();
        world.disconnectAll();
        Host second = restore(1);
        world.run(200);

        world.connectAll();
        world.settle();

        assertThat(second.hasLed).isFalse();
        assertThat(world.leaders()).containsExactly(first);
    }

    @RepeatedTest(SEEDS)
    void restoreThatHasLedRestartsAsFastAsAnySoleVoter() {
        Host first = restore(2);
        world.settle();
        world.settle();

        first.crash();
        first.start();
        world.run(250); // the election timer, for the listed hosts that are down

        assertThat(world.leaders()).containsExactly(first);
    }

    @RepeatedTest(SEEDS)
    void restoreThatHasLedDoesNotWaitForOneThatStartsWithIt() {
        Host first = restore(2);
        world.settle();
        world.settle();
        first.crash();

        Host unused = restore(1);
        first.start();
        world.settle();
        world.settle();

        assertThat(unused.hasLed).isFalse();
        assertThat(world.leaders()).containsExactly(first);
    }

    @RepeatedTest(SEEDS)
    void restoresThatStartTogetherWaitUntilTheOthersAreDropped() {
        List<Host> all = List.of(restore(1), restore(2), restore(3));
        world.settle();
        world.disconnectAll();
        all.forEach(host -> host.isolated = true);
        world.settle();
        world.settle();
        all.forEach(host -> host.isolated = false);
        world.connectAll();
        world.settle();
        world.settle();
        assertThat(all).noneMatch(host -> host.hasLed || host.core().fault() != null);
        assertThat(all.get(0).core().twinsOfRestore())
                .containsExactly(NodeId.of("n2"), NodeId.of("n3"));

        startEmpty(2);
        startEmpty(3);
        world.settle();
        world.settle();

        assertThat(world.leaders()).containsExactly(all.get(0));
    }

    @RepeatedTest(SEEDS)
    void restoresThatHaveServedApartDoNotBothContinue() {
        restore(1).isolated = true;
        restore(2);
        world.settle();
        world.settle();
        assertThat(world.leaders()).hasSize(2);

        world.running().forEach(host -> host.isolated = false);
        world.connectAll();
        world.settle();

        assertThat(world.leaders()).hasSizeLessThan(2);
    }

    private void assertMistakeHalts(Host mistaken, List<Host> healthy) {
        world.settle();
        assertThat(healthy).allMatch(host -> host.core().fault() == null);
        assertThat(world.leaders()).hasSize(1).isSubsetOf(healthy);
        assertThat(mistaken.core().fault().message()).contains("still has a leader");
    }

    private Host start(int node, Founding founding) {
        return world.start(
                founding.initial().on(NodeId.of("n" + node)),
                new SimDisk(founding, new HardState(7, null), List.of(DATA)));
    }

    private Host startEmpty(int node) {
        return world.start(id(node, 3), new SimDisk(null, HardState.INITIAL, List.of()));
    }

    private static ReplicaId id(int node, int history) {
        return new ReplicaId(NodeId.of("n" + node), new UUID(history, node));
    }
}
