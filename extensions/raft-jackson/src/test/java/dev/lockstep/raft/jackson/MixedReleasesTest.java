package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Groups whose members run different releases of one state machine. */
class MixedReleasesTest {
    private static final List<NodeId> VOTERS =
            List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("n3"));
    private static final Codec<Change> COMMANDS = JsonCodecs.of(Change.class);
    private static final Payload ADD = COMMANDS.encode(new Add());

    private final RaftCluster cluster = RaftCluster.simulated(3, 1);

    sealed interface Change {}

    record Add() implements Change {}

    record Move() implements Change {}

    record Count(long value) {}

    private static <C> StateMachine release(Class<C> commands, int step, String result) {
        return new JsonStateMachine<Count, C, String, String>(
                JsonCodecs.of(commands, String.class, String.class), Count.class, new Count(0)) {
            @Override
            protected String apply(C command, Command entry, EventSink events) {
                setState(new Count(state().value() + step));
                return result;
            }

            @Override
            protected String read(String query) {
                return result;
            }
        };
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private RaftGroup on(String node) {
        return cluster.host(node).group("g");
    }

    private void settle() {
        cluster.pass(Duration.ofSeconds(5));
    }

    /** Returns the fault of a release that replays a command whose result a session retains. */
    private Fault faultAfterDeploy(StateMachine next) {
        for (String node : cluster.nodes()) {
            cluster.host(node).open("g", VOTERS, release(Add.class, 1, "done"));
        }
        on("n1").openSession().join().propose(ADD).join();
        settle();
        cluster.kill("n3");
        cluster.start("n3");
        cluster.host("n3").open("g", VOTERS, next);
        settle();
        return on("n3").status().fault();
    }

    @Test
    void rewordedResultHaltsNoReplica() {
        assertThat(faultAfterDeploy(release(Add.class, 1, "added"))).isNull();
    }

    @Test
    void otherStateHaltsTheReplicaAlthoughItsResultsDifferToo() {
        assertThat(faultAfterDeploy(release(Add.class, 2, "added")).code())
                .isEqualTo(Fault.Code.STATE_DIVERGED);
    }

    private void openWithLearnerOnTheOldRelease() {
        cluster.host("n1").open("g", VOTERS.subList(0, 1), release(Change.class, 1, "done"));
        cluster.host("n3").join("g", release(Add.class, 1, "done"));
        settle();
        on("n1").changeMembers(MembershipChange.builder().demote("n3").build()).join();
        settle();
    }

    private static void assertHeldBack(RaftGroup proposer) {
        assertThatThrownBy(proposer.propose(COMMANDS.encode(new Move()))::join)
                .hasMessageContaining("n3 cannot decode the type \"Move\"");
    }

    @Test
    void learnerThatIsAddedLaterHoldsANewCommandBack() {
        openWithLearnerOnTheOldRelease();
        assertHeldBack(on("n1"));
    }

    @Test
    void commandProposedWhileTheLeaderOpensIsHeldBack() {
        openWithLearnerOnTheOldRelease();
        cluster.kill("n1");
        cluster.start("n1");
        assertHeldBack(
                cluster.host("n1")
                        .open("g", VOTERS.subList(0, 1), release(Change.class, 1, "done")));
    }
}
