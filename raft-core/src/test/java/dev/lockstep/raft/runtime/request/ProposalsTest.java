package dev.lockstep.raft.runtime.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.message.ProposalReply.Outcome;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;

class ProposalsTest {
    private static final ReplicaId LEADER = replica("n2");
    private static final ReplicaId OTHER = replica("n3");
    private static final long REPLY_TIMEOUT = 40;

    private final PendingBytes pendingBytes = new PendingBytes(new LongAdder());
    private long lastAttempt = 1_000;
    private final Proposals proposals =
            new Proposals(
                    Duration.ofMillis(25),
                    Duration.ofNanos(REPLY_TIMEOUT),
                    () -> Duration.ofMillis(50),
                    pendingBytes,
                    () -> ++lastAttempt);
    private final List<String> ends = new ArrayList<>();
    private final List<Proposal> offered = new ArrayList<>();

    private static ReplicaId replica(String node) {
        return new ReplicaId(NodeId.of(node), new UUID(1, node.hashCode()));
    }

    private final class Recorded implements Completion {
        private final long id;

        Recorded(long id) {
            this.id = id;
        }

        @Override
        public void done(long index, Payload result) {
            ends.add(id + " done " + result.asString());
        }

        @Override
        public void notDone(NotDone why) {
            ends.add(id + " not done " + why.reason());
        }

        @Override
        public void unknown(OutcomeUnknown why) {
            ends.add(id + " unknown");
        }
    }

    private Proposal add(long id, long deadlineNanos) {
        Proposal proposal = new Proposal(id, Payload.of("p" + id), new Recorded(id), deadlineNanos);
        pendingBytes.add(proposal.weightBytes());
        proposals.add(proposal);
        return proposal;
    }

    private void offer() {
        proposals.offerAll(offered::add);
    }

    private static Entry command(long term, long index) {
        return new Entry(term, index, EntryKind.COMMAND, 0, Payload.EMPTY);
    }

    private static LogPosition at(long term, long index) {
        return new LogPosition(term, index);
    }

    private void reply(ReplicaId from, long id, Outcome outcome) {
        replied(from, new ProposalReply(5, id, outcome, 0, Payload.of("answer")), 0);
    }

    /** Handles a reply in a turn of its own. */
    private boolean replied(ReplicaId from, ProposalReply reply, long nowNanos) {
        boolean retries = proposals.replied(from, reply, (task, count) -> task.run(), nowNanos);
        proposals.deliverResults();
        return retries;
    }

    @Test
    void appliedProposalReleasesItsBytesImmediatelyAndOnlyOnce() {
        Proposal proposal = add(1, 100);
        proposal.applied(7, Payload.of("ok"));
        assertThat(pendingBytes.get()).isZero();

        proposals.finished(new Proposal[] {proposal});
        assertThat(pendingBytes.get()).isZero();
        assertThat(ends).containsExactly("1 done ok");
    }

    @Test
    void proposalsAreOfferedInArrivalOrder() {
        for (int id = 1; id <= 5; id++) {
            add(id, 100);
        }
        offer();
        assertThat(offered).extracting(p -> p.id).containsExactly(1L, 2L, 3L, 4L, 5L);
        assertThat(proposals.isWaiting()).isFalse();
    }

    @Test
    void onlyTheFirstOfARunOfForwardsPassesTheCore() {
        for (int id = 1; id <= 3; id++) {
            add(id, 100);
        }
        proposals.offerForForwarding(offered::add);
        List<Long> sent = new ArrayList<>();
        do {
            sent.add(proposals.nextForward(5).position());
            proposals.forwarded(LEADER, true, 0);
        } while (proposals.offerNextForward());

        assertThat(offered).extracting(p -> p.id).containsExactly(1L);
        assertThat(sent).containsExactly(1L, 2L, 3L);
    }

    @Test
    void runOfForwardsEndsAtAProposalThatWasNotSentAndKeepsItsOrder() {
        for (int id = 1; id <= 3; id++) {
            add(id, 100);
        }
        proposals.offerForForwarding(proposal -> {});
        proposals.forwarded(LEADER, false, 0);
        assertThat(proposals.offerNextForward()).isFalse();

        offer();
        assertThat(offered).extracting(p -> p.id).containsExactly(1L, 2L, 3L);
    }

    @Test
    void resultsOfOneTurnAreOneTaskThatPrecedesALaterFailure() {
        forward(100);
        List<Integer> batches = new ArrayList<>();
        for (int id = 1; id <= 100; id++) {
            Outcome outcome = id < 100 ? Outcome.DONE : Outcome.UNKNOWN;
            proposals.replied(
                    LEADER,
                    new ProposalReply(5, id, outcome, id, Payload.of("ok")),
                    (task, count) -> {
                        batches.add(count);
                        task.run();
                    },
                    0);
        }
        assertThat(batches).containsExactly(99);
        assertThat(ends).hasSize(100).startsWith("1 done ok").endsWith("99 done ok", "100 unknown");
        assertThat(proposals.forwardingCount()).isZero();
    }

    private void forward(int count) {
        for (int id = 1; id <= count; id++) {
            add(id, 100);
            offer();
            proposals.forwarded(LEADER, true, 0);
        }
        offered.clear();
    }

    private void applied(long id, long index) {
        replied(LEADER, new ProposalReply(5, id, Outcome.DONE, index, Payload.of("ok")), 0);
    }

    @Test
    void returnedProposalsAreHeldAndThenRetriedBeforeNewOnes() {
        forward(2);
        add(3, 100);
        reply(LEADER, 2, Outcome.NOT_LEADER);
        assertThat(proposals.holdUntilNanos()).isEqualTo(REPLY_TIMEOUT / 2);
        reply(LEADER, 1, Outcome.NOT_LEADER);
        assertThat(proposals.holdUntilNanos()).isNegative();
        offer();
        assertThat(offered)
                .extracting(p -> p.payload().asString())
                .containsExactly("p1", "p2", "p3");
    }

    @Test
    void onlyAConnectedFormerLeaderIsAwaited() {
        forward(1);
        proposals.awaitFormerLeader(OTHER, 6, node -> false, 0);
        assertThat(proposals.holdUntilNanos()).isNegative();
        proposals.awaitFormerLeader(OTHER, 6, node -> true, 0);
        assertThat(proposals.holdUntilNanos()).isEqualTo(REPLY_TIMEOUT / 4);
    }

    @Test
    void overtakenProposalIsNotRetried() {
        forward(2);
        reply(LEADER, 1, Outcome.NOT_LEADER);
        applied(2, 7);
        offer();
        assertThat(offered).isEmpty();
        assertThat(ends).containsExactly("2 done ok", "1 not done NO_LEADER");
    }

    @Test
    void reorderedProposalsDoNotBothSucceedButReorderedRepliesDo() {
        forward(4);
        applied(2, 8);
        applied(1, 7);
        applied(4, 9);
        applied(3, 10);
        assertThat(ends).containsExactly("2 done ok", "1 done ok", "4 done ok", "3 unknown");
    }

    @Test
    void coreDecisionsAreMatchedToProposalsInOrder() {
        add(1, 100);
        add(2, 100);
        add(3, 100);
        offer();
        proposals.admitted(at(5, 10), 1);
        proposals.refused(Effect.Refused.Reason.OVERLOADED, 0);
        proposals.admitted(at(5, 11), 1);
        assertThat(ends).containsExactly("2 not done OVERLOADED");
        Proposal[] found = proposals.takeFor(List.of(command(5, 10), command(5, 11)));
        assertThat(found).extracting(p -> p.id).containsExactly(1L, 3L);
    }

    @Test
    void proposalOutsideTheBatchIsNotMatched() {
        add(1, 100);
        offer();
        proposals.admitted(at(5, 12), 1);
        assertThat(proposals.takeFor(List.of(command(5, 10), command(5, 11))))
                .containsExactly(null, null);
        assertThat(proposals.takeFor(List.of(command(5, 12)))[0].id).isEqualTo(1);
    }

    @Test
    void appliedProposalIsFinishedAndItsBytesAreFree() {
        Proposal proposal = add(1, 100);
        offer();
        proposals.admitted(at(5, 10), 1);
        Proposal[] found = proposals.takeFor(List.of(command(5, 10)));
        assertThat(pendingBytes.get()).isEqualTo(proposal.weightBytes());
        proposals.finished(found);
        assertThat(pendingBytes.get()).isZero();
        assertThat(proposals.deadlineNanos()).isEqualTo(Long.MAX_VALUE);
        proposals.expire(1_000, null);
        assertThat(ends).as("the applier completes it").isEmpty();
    }

    @Test
    void proposalRefusedForLackOfALeaderWaitsAgain() {
        add(1, 100);
        offer();
        proposals.refused(Effect.Refused.Reason.NO_LEADER, 0);
        assertThat(proposals.isWaiting()).isTrue();
        assertThat(ends).isEmpty();
        offer();
        assertThat(offered).hasSize(2);
    }

    @Test
    void neverSentProposalExpiresAsNotDone() {
        add(1, 100);
        offer();
        proposals.refused(Effect.Refused.Reason.NO_LEADER, 0);
        proposals.expire(99, null);
        assertThat(ends).isEmpty();
        proposals.expire(100, null);
        assertThat(ends).containsExactly("1 not done NO_LEADER");
        assertThat(proposals.isWaiting()).isFalse();
        assertThat(pendingBytes.get()).isZero();
        offer();
        assertThat(offered).as("offered once").hasSize(1);
    }

    @Test
    void admittedProposalExpiresAsUnknown() {
        add(1, 100);
        offer();
        proposals.admitted(at(5, 10), 1);
        proposals.expire(100, null);
        assertThat(ends).containsExactly("1 unknown");
        proposals.leadershipLost(0);
        assertThat(ends).as("completed once").hasSize(1);
        assertThat(pendingBytes.get()).isZero();
    }

    @Test
    void forwardedProposalExpiresAsUnknown() {
        add(1, 100);
        offer();
        proposals.forwarded(LEADER, true, 0);
        proposals.expire(100, null);
        assertThat(ends).containsExactly("1 unknown");
        reply(LEADER, 1, Outcome.DONE);
        assertThat(ends).as("completed once").hasSize(1);
        assertThat(pendingBytes.get()).isZero();
    }

    @Test
    void proposalsExpireInDeadlineOrder() {
        add(1, 100);
        add(2, 200);
        add(3, 300);
        assertThat(proposals.deadlineNanos()).isEqualTo(100);
        proposals.expire(250, null);
        assertThat(ends).containsExactly("1 not done NO_LEADER", "2 not done NO_LEADER");
        assertThat(proposals.deadlineNanos()).isEqualTo(300);
    }

    @Test
    void unsentProposalWaitsAndIsNotDoneAtItsDeadline() {
        add(1, 100);
        offer();
        proposals.forwarded(LEADER, false, 0);
        assertThat(proposals.isWaiting()).isTrue();
        proposals.expire(100, null);
        assertThat(ends).containsExactly("1 not done NO_LEADER");
    }

    @Test
    void leadersResponseCompletesAForwardedProposal() {
        for (int id = 1; id <= 4; id++) {
            add(id, 100);
        }
        offer();
        for (int id = 1; id <= 4; id++) {
            proposals.forwarded(LEADER, true, 0);
        }
        reply(LEADER, 2, Outcome.DONE);
        reply(LEADER, 1, Outcome.OVERLOADED);
        reply(LEADER, 4, Outcome.UNKNOWN);
        reply(LEADER, 3, Outcome.NOT_DONE);
        assertThat(ends)
                .containsExactly(
                        "2 done answer",
                        "1 not done OVERLOADED",
                        "4 unknown",
                        "3 not done REFUSED");
        assertThat(pendingBytes.get()).isZero();
    }

    @Test
    void responseCountsOnceAndOnlyFromTheAddressedLeader() {
        add(1, 100);
        offer();
        proposals.forwarded(LEADER, true, 0);
        reply(OTHER, 1, Outcome.DONE);
        assertThat(ends).isEmpty();
        reply(LEADER, 1, Outcome.DONE);
        reply(LEADER, 1, Outcome.DONE);
        reply(LEADER, 77, Outcome.DONE);
        assertThat(ends).containsExactly("1 done answer");
    }

    @Test
    void notLeaderResponseRequeuesTheProposalAsNeverSent() {
        add(1, 100);
        offer();
        proposals.forwarded(LEADER, true, 0);
        reply(LEADER, 1, Outcome.NOT_LEADER);
        assertThat(proposals.isWaiting()).isTrue();
        proposals.leaderChanged(OTHER, 0, 0);
        proposals.expireReplies(REPLY_TIMEOUT);
        assertThat(ends).isEmpty();
        proposals.expire(100, null);
        assertThat(ends).containsExactly("1 not done NO_LEADER");
    }

    /** Otherwise the command is sent a third time and applied twice (simulation, seed 191). */
    @Test
    void duplicateResponseIsNotMatchedToTheNextAttempt() {
        add(1, 100);
        offer();
        proposals.forwarded(LEADER, true, 0);
        reply(LEADER, 1, Outcome.NOT_LEADER);
        offer();
        proposals.forwarded(LEADER, true, 0);
        reply(LEADER, 1, Outcome.NOT_LEADER);
        assertThat(proposals.isWaiting()).isFalse();
        reply(LEADER, lastAttempt, Outcome.DONE);
        assertThat(ends).containsExactly("1 done answer");
    }

    @Test
    void leaderChangeMakesForwardedProposalsUnknown() {
        add(1, 100);
        add(2, 100);
        offer();
        proposals.forwarded(LEADER, true, 0);
        proposals.forwarded(OTHER, true, 0);
        proposals.leaderChanged(OTHER, 0, 3);
        assertThat(proposals.replyDeadlineNanos()).isEqualTo(3 + REPLY_TIMEOUT);
        proposals.expireReplies(2 + REPLY_TIMEOUT);
        assertThat(ends).as("the leader may still respond").isEmpty();
        proposals.expireReplies(3 + REPLY_TIMEOUT);
        assertThat(ends).containsExactly("1 unknown");
        proposals.leaderChanged(null, 0, 50);
        proposals.expireReplies(50 + REPLY_TIMEOUT);
        assertThat(ends).containsExactly("1 unknown", "2 unknown");
        assertThat(proposals.replyDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
        assertThat(pendingBytes.get()).isZero();
    }

    /** This happens if a leader transfers leadership while its state machine is busy. */
    @Test
    void lateResponseOfAFormerLeaderStillCompletesTheProposal() {
        add(1, 100);
        offer();
        proposals.forwarded(LEADER, true, 0);
        proposals.leaderChanged(null, 0, 1);
        proposals.leaderChanged(OTHER, 0, 2);
        reply(LEADER, 1, Outcome.DONE);
        proposals.expireReplies(100);
        assertThat(ends).containsExactly("1 done answer");
    }

    @Test
    void repeatedAnnouncementOfTheSameLeaderChangesNothing() {
        add(1, 100);
        offer();
        proposals.forwarded(LEADER, true, 0);
        proposals.leaderChanged(LEADER, 0, 0);
        proposals.expireReplies(REPLY_TIMEOUT);
        assertThat(ends).isEmpty();
    }

    @Test
    void brieflyLostLeaderIsStillAwaited() {
        add(1, 1_000);
        offer();
        proposals.forwarded(LEADER, true, 0);
        proposals.leaderChanged(null, 0, 1);
        proposals.leaderChanged(LEADER, 0, 2);
        proposals.expireReplies(1 + REPLY_TIMEOUT);
        assertThat(ends).isEmpty();
        reply(LEADER, 1, Outcome.DONE);
        assertThat(ends).containsExactly("1 done answer");
    }

    /** The leader may have restarted and forgotten the earlier requests. */
    @Test
    void leaderThatLeadsAgainInALaterTermIsNotAwaitedForLong() {
        add(1, 1_000);
        offer();
        proposals.forwarded(LEADER, true, 0);
        proposals.leaderChanged(null, 0, 1);
        proposals.leaderChanged(LEADER, 1, 2);
        proposals.expireReplies(2 + REPLY_TIMEOUT);
        assertThat(ends).containsExactly("1 unknown");
    }

    @Test
    void proposalIsAbandonedIfItsLeaderIsLostAgain() {
        add(1, 1_000);
        offer();
        proposals.forwarded(LEADER, true, 0);
        proposals.leaderChanged(null, 0, 1);
        proposals.leaderChanged(LEADER, 0, 2);
        proposals.leaderChanged(OTHER, 0, 10);
        proposals.expireReplies(9 + REPLY_TIMEOUT);
        assertThat(ends).isEmpty();
        proposals.expireReplies(10 + REPLY_TIMEOUT);
        assertThat(ends).containsExactly("1 unknown");
    }

    @Test
    void lostLeadershipMakesUncommittedProposalsUnknownAndKeepsCommittedOnes() {
        add(1, 100);
        add(2, 100);
        offer();
        proposals.admitted(at(5, 10), 1);
        proposals.admitted(at(5, 11), 1);
        proposals.leadershipLost(10);
        assertThat(ends).containsExactly("2 unknown");
        Proposal[] found = proposals.takeFor(List.of(command(5, 10)));
        assertThat(found[0].id).isEqualTo(1);
    }

    @Test
    void entryOfAnotherLeaderAtTheSameIndexIsNotTheProposal() {
        Proposal overwritten = add(1, 100);
        offer();
        proposals.admitted(at(5, 10), 1);
        // One message of the next leader deposed this one, replaced 10 and committed it.
        proposals.leadershipLost(11);
        Proposal[] found = proposals.takeFor(List.of(command(6, 10), command(6, 11)));
        assertThat(found).containsExactly(null, null);
        assertThat(ends).containsExactly("1 not done OVERWRITTEN");
        assertThat(overwritten.finished).isTrue();
        assertThat(pendingBytes.get()).isZero();
    }

    @Test
    void forwardingReplicaReceivesTheOutcome() {
        proposals.admittedFor(new Recorded(9), at(5, 10));
        proposals.admittedFor(new Recorded(8), at(5, 11));
        Proposal[] found = proposals.takeFor(List.of(command(5, 10)));
        found[0].completion.done(1, Payload.of("x"));
        proposals.leadershipLost(10);
        assertThat(ends).containsExactly("9 done x", "8 unknown");
        assertThat(pendingBytes.get()).isZero();
    }

    @Test
    void closingTheReplicaEndsEveryProposalOnce() {
        add(1, 100);
        add(2, 100);
        add(3, 100);
        add(4, 100);
        offer();
        proposals.admitted(at(5, 10), 1);
        proposals.admitted(at(5, 11), 1);
        proposals.forwarded(LEADER, true, 0);
        proposals.refused(Effect.Refused.Reason.NO_LEADER, 0);
        Proposal[] applying = proposals.takeFor(List.of(command(5, 10)));
        proposals.admittedFor(new Recorded(9), at(5, 12));
        proposals.failAll(new NotDone(NotDone.Reason.CLOSED, "closed"));
        assertThat(ends)
                .containsExactlyInAnyOrder(
                        "1 unknown", "2 unknown", "3 unknown", "4 not done CLOSED", "9 unknown");
        proposals.finished(applying);
        proposals.expire(1_000, null);
        assertThat(ends).hasSize(5);
        assertThat(pendingBytes.get()).isZero();
    }

    @Test
    void overloadCarriesARetryHint() {
        Overloaded why = proposals.overloaded();
        assertThat(why.retryAfter()).isEqualTo(Duration.ofMillis(50));
        assertThat(why).hasMessageContaining("nothing was done");
    }

    @Test
    void snapshotFailsCoveredProposalsAsUnknownAndKeepsLaterOnes() {
        add(1, 1_000);
        add(2, 1_000);
        offer();
        proposals.admitted(at(5, 10), 1);
        proposals.admitted(at(5, 11), 1);
        proposals.coveredBySnapshot(9);
        assertThat(ends).isEmpty();
        proposals.coveredBySnapshot(10);
        assertThat(ends).containsExactly("1 unknown");
        assertThat(proposals.takeFor(List.of(command(5, 11)))).doesNotContainNull();
    }
}
