package dev.lockstep.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.TimeoutNow;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Leadership moves to the voter that reaches the most members, and stays there. */
class BrokenLinkTest {
    private static final long E = GraphWorld.ELECTION_NANOS;

    private GraphWorld world;
    private long graph = -1;
    private long term;

    /** Starts a group that server 0 leads. */
    private void start(String kinds) {
        world = new GraphWorld(kinds, 0, 1);
        pass(5);
        if (world.workingLeader() != 0) {
            world.step(world.workingLeader(), new Event.Transfer(1, NodeId.of("n1")));
        }
        pass(3);
        assertThat(world.workingLeader()).isZero();
        term = world.highestTerm();
    }

    private void pass(int timeouts) {
        world.run(world.now() + timeouts * E);
    }

    private void drop(int from, int to) {
        graph &= ~(1L << (from * world.size + to));
        world.setGraph(graph);
    }

    private void cut(int one, int other) {
        drop(one, other);
        drop(other, one);
    }

    private void heal() {
        graph = -1;
        world.setGraph(graph);
    }

    private void configure(RaftOptions.Builder options) {
        for (int server = 0; server < world.size; server++) {
            world.step(server, new Event.OptionsChanged(options.build()));
        }
    }

    private void prefer(int server) {
        configure(RaftOptions.defaults().with().electionPriority(10));
        world.step(server, new Event.OptionsChanged(RaftOptions.defaults()));
    }

    private void assertSettles(int leader, int elections) {
        pass(30);
        assertThat(world.workingLeader()).as("leader").isEqualTo(leader);
        assertThat(world.highestTerm() - term).as("elections").isEqualTo(elections);
    }

    @ParameterizedTest
    @ValueSource(strings = {"vvv", "vvw", "vvl"})
    void leadershipMovesToTheVoterThatReachesBothEnds(String kinds) {
        start(kinds);
        cut(0, 2);
        pass(3);
        assertThat(world.workingLeader()).isEqualTo(1);
        assertSettles(1, 1);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void oneWayBreakCountsAsBroken(int from) {
        start("vvv");
        drop(from, 2 - from);
        assertSettles(1, 1);
    }

    @Test
    void bestOfFiveTakesOverInOneTransfer() {
        start("vvvvv");
        cut(0, 3);
        cut(0, 4);
        cut(1, 4);
        assertSettles(2, 1);
    }

    @Test
    void equalReachCausesNoTransfer() {
        start("vvvv");
        cut(0, 3);
        cut(1, 2);
        assertSettles(0, 0);
    }

    @Test
    void learnersDoNotOutweighAVoter() {
        start("vvvll");
        cut(1, 2);
        for (int learner = 3; learner < 5; learner++) {
            cut(0, learner);
            cut(2, learner);
        }
        assertSettles(0, 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"vwv", "vlvv", "vov", "vvo"})
    void leaderStaysIfTheOnlyBridgeCannotLeadOrCannotBeProbed(String kinds) {
        start(kinds);
        cut(0, 2);
        if (world.size > 3) {
            cut(2, 3);
        }
        assertSettles(0, 0);
    }

    @Test
    void memberThatIsDownCausesNoTransfer() {
        start("vvv");
        cut(0, 2);
        pass(1);
        cut(1, 2);
        assertSettles(0, 0);
    }

    @Test
    void briefBreaksCauseNoTransfer() {
        start("vvv");
        for (int i = 0; i < 10; i++) {
            cut(0, 2);
            world.run(world.now() + 3 * E / 2);
            heal();
            pass(1);
        }
        assertSettles(0, 0);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void priorityWaitsUntilTheLinkIsRepaired(int preferred) {
        start("vvv");
        cut(0, 2);
        pass(1);
        prefer(preferred);
        assertSettles(1, 1);
        heal();
        assertSettles(preferred, 2);
    }

    @Test
    void newPriorityWaitsForTheProbes() {
        start("vvv");
        cut(1, 2);
        prefer(1);
        assertSettles(0, 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"vvo", "vov"})
    void priorityStillAppliesAmongOlderVersions(String kinds) {
        start(kinds);
        prefer(1);
        assertSettles(1, 1);
    }

    @Test
    void flappingLinkMovesLeadershipEverLessOften() {
        start("vvv");
        prefer(0);
        for (int i = 0; i < 30; i++) {
            cut(0, 2);
            pass(5);
            heal();
            pass(5);
        }
        assertThat(world.highestTerm() - term).isBetween(2L, 16L);
        pass(70);
        assertThat(world.workingLeader()).isZero();
    }

    private void isolate(int server) {
        for (int other = 0; other < world.size; other++) {
            cut(server, other);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"vvv", "vvvvv", "vvw"})
    void unstablePreferredVoterLeadsAgainOnlyOnceItIsStable(String kinds) {
        start(kinds);
        prefer(0);
        int outages = 0;
        for (int i = 0; i < 20; i++) {
            outages += world.workingLeader() == 0 ? 1 : 0;
            isolate(0);
            pass(5);
            heal();
            pass(5);
        }
        assertThat(outages).isEqualTo(2);
        pass(5);
        assertThat(world.workingLeader()).isZero();
    }

    @Test
    void balancingSkipsAVoterThatFailedTwiceAsLeader() {
        start("vvv");
        NodeId unstable = NodeId.of("n1");
        for (int failures = 1; failures <= 2; failures++) {
            world.step(world.workingLeader(), new Event.Transfer(2, unstable));
            pass(1);
            isolate(0);
            pass(5);
            heal();
            pass(5);
            assertThat(world.core(world.workingLeader()).transferTargets().contains(unstable))
                    .isEqualTo(failures == 1);
        }
        pass(6);
        assertThat(world.core(world.workingLeader()).transferTargets()).doesNotContain(unstable);
        pass(8);
        assertThat(world.core(world.workingLeader()).transferTargets()).contains(unstable);
    }

    @Test
    void requestedTransfersAreNoSetbacks() {
        start("vvv");
        for (int i = 1; i <= 9; i++) {
            world.step(world.workingLeader(), new Event.Transfer(i, NodeId.of("n" + (i % 3 + 1))));
            pass(1);
        }
        assertThat(world.core(0).transferTargets()).hasSize(2);
    }

    @Test
    void failedTransferIsRetriedEverLessOften() {
        start("vvv");
        int[] attempts = {0};
        world.setLoss((from, to, message) -> message instanceof TimeoutNow && ++attempts[0] > 0);
        prefer(1);
        pass(100);
        assertThat(attempts[0]).isEqualTo(3);
    }

    @Test
    void absentMemberWhoseLinksReturnOneByOneCausesNoTransfer() {
        start("vvv");
        isolate(2);
        pass(3);
        heal();
        cut(0, 2);
        pass(3);
        heal();
        assertSettles(0, 0);
    }

    @Test
    void memberThatNoLeaderCanSendEntriesToMovesLeadershipOnce() {
        start("vvv");
        // As with a wrong MTU, entries block a connection until it is replaced.
        boolean[] blocked = {true, false, false};
        int[] appends = {0, 0, 0};
        world.setLoss(
                (from, to, message) -> {
                    if (to == 2 && message instanceof AppendEntries) {
                        blocked[from] |= appends[from]++ > 0;
                        return true;
                    }
                    return to == 2 && blocked[from];
                });
        for (int i = 0; i < 30; i++) {
            pass(5);
            for (int server = 0; server < 2; server++) {
                blocked[server] = server == world.workingLeader();
                world.step(server, new Event.Connected(NodeId.of("n3")));
            }
        }
        assertThat(world.highestTerm() - term).isOne();
    }

    @Test
    void drainedVoterIsNotGivenLeadershipForItsLinks() {
        start("vvv");
        cut(0, 2);
        world.step(1, new Event.Draining(true));
        assertSettles(0, 0);
        world.step(1, new Event.Draining(false));
        assertSettles(1, 1);
        world.step(1, new Event.Draining(true));
        pass(30);
        assertThat(world.workingLeader()).isNotEqualTo(1);
        assertThat(world.highestTerm() - term).isEqualTo(2);
    }

    @Test
    void leasePromisesDoNotDelayTheTransfer() {
        start("vvv");
        configure(RaftOptions.defaults().with().leaseReads(true));
        pass(2);
        cut(0, 2);
        assertSettles(1, 1);
    }

    @Test
    void idleGroupReturnsToThePreferredVoterAndQuiesces() {
        start("vvv");
        RaftOptions sleepy =
                RaftOptions.defaults().with().sleepAfter(Duration.ofSeconds(2)).build();
        configure(sleepy.with().electionPriority(10));
        world.step(0, new Event.OptionsChanged(sleepy));
        cut(0, 2);
        pass(3);
        heal();
        assertSettles(0, 2);
        assertThat(world.core(0).isQuiescent()).isTrue();
    }
}
