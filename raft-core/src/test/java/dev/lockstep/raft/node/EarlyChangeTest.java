package dev.lockstep.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.message.RequestChange;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.Transport;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Membership changes that are requested before they can be made.
 *
 * <p>Known Raft bugs that these tests guard against:
 *
 * <ul>
 *   <li>A change is repeated or misreported after a lost response.
 * </ul>
 */
@Timeout(60)
class EarlyChangeTest {
    private static final RaftOptions LONG_TIMEOUTS =
            RaftOptions.defaults().with().proposalTimeout(Duration.ofSeconds(30)).build();

    private final MemoryNetwork network = new MemoryNetwork();
    private final List<RaftHost> hosts = new ArrayList<>();
    private final AtomicInteger lostResponses = new AtomicInteger();

    /** Whether responses to changes are lost. */
    private final AtomicBoolean lostChanges = new AtomicBoolean();

    /** The ids of forwarded changes, and whether each got a response. */
    private final Map<Long, Boolean> changes = new ConcurrentHashMap<>();

    @AfterEach
    void close() throws IOException {
        for (RaftHost host : hosts) {
            host.close();
        }
    }

    /** Drops the first responses. */
    private final class ResponseDropper extends PassingTransport {
        ResponseDropper(Transport carrier) {
            super(carrier);
        }

        @Override
        public boolean send(NodeId to, Envelope envelope) {
            if (envelope.message() instanceof RequestChange asked) {
                changes.putIfAbsent(asked.id(), false);
            } else if (envelope.message() instanceof ProposalReply reply) {
                changes.replace(reply.id(), true);
            }
            boolean lost =
                    envelope.message() instanceof ProposalReply
                            && lostResponses.getAndDecrement() > 0;
            boolean lostChange =
                    lostChanges.get()
                            && envelope.message() instanceof ProposalReply reply
                            && changes.containsKey(reply.id());
            return lost || lostChange || super.send(to, envelope);
        }
    }

    private RaftGroup start(String node, RaftOptions options) throws IOException {
        return startHost(node, options, new MemoryStorage())
                .open("sum", List.of(NodeId.of("n1")), new SumMachine());
    }

    /** The initial voter lists no peers, and the other nodes list it. */
    private static String[] peersOf(String node) {
        return node.equals("n1") ? new String[] {"n1=h:1"} : new String[] {"n1=h:1", node + "=h:2"};
    }

    private RaftHost startHost(String node, RaftOptions options, MemoryStorage disk)
            throws IOException {
        RaftHost host =
                RaftHost.builder()
                        .cluster("test")
                        .node(node)
                        .peers(peersOf(node))
                        .storage(disk)
                        .transport(new ResponseDropper(network.transport()))
                        .options(options)
                        .start();
        hosts.add(host);
        return host;
    }

    @Test
    void changeWaitsForJoiningNodesAndForThePreviousChange() throws Exception {
        RaftGroup first = start("n1", LONG_TIMEOUTS);
        ThreeHosts.get(first.awaitLeader());
        CompletableFuture<Configuration> second =
                first.changeMembers(MembershipChange.builder().addVoter("n2").build());
        CompletableFuture<Configuration> third =
                first.changeMembers(MembershipChange.builder().addLearner("n3").build());
        RaftGroup unusedSecond = start("n2", LONG_TIMEOUTS);
        RaftGroup unusedThird = start("n3", LONG_TIMEOUTS);
        assertThat(ThreeHosts.get(second).membership().on(NodeId.of("n2"))).isNotNull();
        assertThat(ThreeHosts.get(third).membership().on(NodeId.of("n3"))).isNotNull();
    }

    /** The leader waits for the node longer than the response timeout, so the request is resent. */
    @Test
    @Tag("slow")
    void forwardedChangeRejectedLateIsNotDone() throws Exception {
        RaftOptions hasty =
                RaftOptions.defaults()
                        .with()
                        .electionTimeout(Duration.ofMillis(300))
                        .proposalTimeout(Duration.ofSeconds(2))
                        .build();
        ThreeHosts.get(start("n1", hasty).awaitLeader());
        RaftGroup second = start("n2", hasty);
        CompletableFuture<Configuration> asked =
                second.changeMembers(MembershipChange.builder().addVoter("n3").build());
        assertThatThrownBy(() -> ThreeHosts.get(asked)).hasCauseInstanceOf(NotDone.class);
    }

    /** The restarted leader has forgotten the first request and finds the change already made. */
    @Test
    void changeIsNeverNotDoneIfItsLeaderRestartedBeforeReplying() throws Exception {
        MemoryStorage disk = new MemoryStorage();
        List<NodeId> initialVoters = List.of(NodeId.of("n1"));
        RaftHost leading = startHost("n1", LONG_TIMEOUTS, disk);
        RaftGroup first = leading.open("sum", initialVoters, new SumMachine());
        RaftGroup second = start("n2", LONG_TIMEOUTS);
        RaftGroup unusedThird = start("n3", LONG_TIMEOUTS);
        ThreeHosts.get(first.awaitLeader());
        lostChanges.set(true);
        CompletableFuture<Configuration> asked =
                second.changeMembers(MembershipChange.builder().addLearner("n3").build());
        await().until(() -> first.members().membership().on(NodeId.of("n3")) != null);
        hosts.remove(leading);
        leading.close();
        lostChanges.set(false);
        RaftGroup unusedAgain =
                startHost("n1", LONG_TIMEOUTS, disk).open("sum", initialVoters, new SumMachine());
        assertThatThrownBy(() -> ThreeHosts.get(asked)).hasCauseInstanceOf(OutcomeUnknown.class);
    }

    @Test
    void changeCanBeRequestedOnAnyNodeIncludingNonMembers() throws Exception {
        RaftGroup first = start("n1", LONG_TIMEOUTS);
        RaftGroup second = start("n2", LONG_TIMEOUTS);
        Configuration joined =
                ThreeHosts.get(
                        second.changeMembers(MembershipChange.builder().addVoter("n2").build()));
        assertThat(joined.membership().on(NodeId.of("n2"))).isNotNull();
        assertThat(joined.committed()).isTrue();
        RaftGroup unusedThird = start("n3", LONG_TIMEOUTS);
        ThreeHosts.get(second.changeMembers(MembershipChange.builder().addLearner("n3").build()));
        assertThat(first.members().membership().on(NodeId.of("n3"))).isNotNull();
        assertThatThrownBy(
                        () ->
                                ThreeHosts.get(
                                        second.changeMembers(
                                                MembershipChange.builder()
                                                        .addLearner("n3")
                                                        .build())))
                .hasCauseInstanceOf(NotDone.class)
                .hasMessageContaining("is already a member");
    }

    @Test
    void changeWhoseResponseIsLostIsRetriedAndAppliedOnce() throws Exception {
        RaftGroup first = start("n1", LONG_TIMEOUTS);
        RaftGroup second = start("n2", LONG_TIMEOUTS);
        ThreeHosts.get(first.awaitLeader());
        lostResponses.set(2);
        Configuration joined =
                ThreeHosts.get(
                        second.changeMembers(MembershipChange.builder().addLearner("n2").build()));
        assertThat(lostResponses).hasValueLessThanOrEqualTo(0);
        assertThat(first.members()).isEqualTo(joined);
    }

    @Test
    @Tag("slow")
    void newHostJoinsWithTheSameCallOnEveryStart() throws Exception {
        MemoryStorage disk = new MemoryStorage();
        RaftHost second = startHost("n2", LONG_TIMEOUTS, disk);
        RaftGroup joining = second.join("sum", new SumMachine());
        RaftGroup first = start("n1", LONG_TIMEOUTS); // later than the joining node
        assertThat(ThreeHosts.get(joining.propose(Payload.of(1))).asLong()).isEqualTo(1);
        Configuration unusedVotes = ThreeHosts.get(joining.awaitVoter(NodeId.of("n2")));

        Configuration before = first.members();
        second.close();
        second = startHost("n2", LONG_TIMEOUTS, disk);
        RaftGroup again = second.join("sum", new SumMachine());
        assertThat(ThreeHosts.get(again.propose(Payload.of(1))).asLong()).isEqualTo(2);
        assertThat(first.members()).isEqualTo(before);

        Configuration demoted =
                ThreeHosts.get(
                        first.changeMembers(MembershipChange.builder().demote("n2").build()));
        second.close();
        changes.clear();
        RaftGroup learner = startHost("n2", LONG_TIMEOUTS, disk).join("sum", new SumMachine());
        assertThat(ThreeHosts.get(learner.propose(Payload.of(1))).asLong()).isEqualTo(3);
        await().until(() -> changes.containsValue(true));
        assertThat(first.members()).as("the operator's change is kept").isEqualTo(demoted);
    }

    /** The change is done once the new node is a learner, but a majority needs it as a voter. */
    @Test
    void replacedVoterCanStopAfterAwaitVoter() throws Exception {
        RaftGroup first = start("n1", LONG_TIMEOUTS);
        RaftGroup second = start("n2", LONG_TIMEOUTS);
        CompletableFuture<Configuration> votes = first.awaitVoter(NodeId.of("n2"));
        ThreeHosts.get(first.changeMembers(MembershipChange.builder().addVoter("n2").build()));
        assertThat(ThreeHosts.get(votes).membership().voters()).hasSize(2);
        ThreeHosts.get(first.changeMembers(MembershipChange.builder().remove("n1").build()));
        hosts.remove(0).close();
        assertThat(ThreeHosts.get(second.propose(Payload.of(1))).asLong()).isEqualTo(1);
    }

    @Test
    void timeoutNamesWhatTheChangeWaitedFor() throws Exception {
        RaftGroup group =
                start("n1", LONG_TIMEOUTS.with().proposalTimeout(Duration.ofMillis(300)).build());
        ThreeHosts.get(group.awaitReady());
        assertThatThrownBy(
                        () ->
                                ThreeHosts.get(
                                        group.changeMembers(
                                                MembershipChange.builder().addVoter("n2").build())))
                .hasCauseInstanceOf(NotDone.class)
                .hasMessageContaining("no new replica on n2")
                .hasMessageContaining("the deadline passed");
    }
}
