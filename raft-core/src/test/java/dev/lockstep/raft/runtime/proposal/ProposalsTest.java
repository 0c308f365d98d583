package dev.lockstep.raft.runtime.proposal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.message.ForwardProposal;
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
import dev.lockstep.raft.runtime.request.Completion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * Checks, among other things, that a proposal outside a session is never applied twice, that an
 * uncommitted one has an unknown outcome after a leader change, and that calls on an isolated host
 * end by their deadline.
 */
class ProposalsTest extends ProposalStages {
    private static final ReplicaId LEADER = replica("n2");
    private static final ReplicaId OTHER = replica("n3");
    private static final long REPLY_TIMEOUT = 40;

    private final List<String> ends = new ArrayList<>();
    private final List<OutcomeUnknown> unknowns = new ArrayList<>();

    ProposalsTest() {
        super(REPLY_TIMEOUT);
    }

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
            unknowns.add(why);
        }
    }

    private Proposal add(long id, long deadlineNanos) {
        Proposal proposal = new Proposal(id, Payload.of("p" + id), new Recorded(id), deadlineNanos);
        pendingBytes.add(proposal.weightBytes());
        proposals.add(proposal);
        return proposal;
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

    @Test
    void appliedProposalReleasesItsBytesImmediatelyAndOnlyOnce() {
        Proposal proposal = add(1, 100);
        proposal.applied(7, Payload.of("ok"));
        assertThat(pendingBytes.get()).isZero();

        proposals.end(proposal);
        assertThat(pendingBytes.get()).isZero();
        assertThat(ends).containsExactly("1 done ok");
    }

    @Test
    void proposalsAreForwardedInArrivalOrderAlsoAfterTheTransportRejectsOne() {
        for (int id = 1; id <= 3; id++) {
            add(id, 100);
        }
        forwardNext(LEADER, true, 0);
        forwardNext(LEADER, false, 0);
        forwardNext(LEADER, true, 0);
        forwardNext(LEADER, true, 0);
        assertThat(sent).extracting(ForwardProposal::position).containsExactly(1L, 2L, 3L);
        assertThat(sent).extracting(ForwardProposal::term).containsOnly(5L);
        assertThat(proposals.isWaiting()).isFalse();
    }

    @Test
    void resultsOfOneTurnAreOneTaskThatPrecedesALaterFailure() {
        forward(100);
        for (int id = 1; id <= 100; id++) {
            Outcome outcome = id < 100 ? Outcome.DONE : Outcome.UNKNOWN;
            forwarder.replied(LEADER, new ProposalReply(5, id, outcome, id, Payload.of("ok")), 0);
        }
        assertThat(resultBatches).containsExactly(99);
        assertThat(ends).hasSize(100).startsWith("1 done ok").endsWith("99 done ok", "100 unknown");
        assertThat(forwarder.awaitedCount()).isZero();
    }

    private void forward(int count) {
        for (int id = 1; id <= count; id++) {
            add(id, 100);
            forwardNext(LEADER, true, 0);
        }
        sent.clear();
    }

    private void applied(long id, long index) {
        replied(LEADER, new ProposalReply(5, id, Outcome.DONE, index, Payload.of("ok")), 0);
    }

    @Test
    void returnedProposalsAreHeldAndThenRetriedBeforeNewOnes() {
        forward(2);
        add(3, 100);
        reply(LEADER, 2, Outcome.NOT_LEADER);
        assertThat(forwarder.holdUntilNanos()).isEqualTo(REPLY_TIMEOUT / 2);
        reply(LEADER, 1, Outcome.NOT_LEADER);
        assertThat(forwarder.holdUntilNanos()).isNegative();
        while (proposals.isWaiting()) {
            forwardNext(LEADER, true, 0);
        }
        assertThat(sent).extracting(p -> p.payload().asString()).containsExactly("p1", "p2", "p3");
    }

    @Test
    void onlyAConnectedFormerLeaderIsAwaited() {
        forward(1);
        forwarder.awaitFormerLeader(OTHER, 6, node -> false, 0);
        assertThat(forwarder.holdUntilNanos()).isNegative();
        forwarder.awaitFormerLeader(OTHER, 6, node -> true, 0);
        assertThat(forwarder.holdUntilNanos()).isEqualTo(REPLY_TIMEOUT / 4);
    }

    @Test
    void overtakenProposalIsNotRetried() {
        forward(2);
        reply(LEADER, 1, Outcome.NOT_LEADER);
        applied(2, 7);
        proposals.startBatch();
        assertThat(proposals.isWaiting()).isFalse();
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
    void rejectedProposalLeavesTheOthersAtTheirEntries() {
        add(1, 100);
        add(2, 100);
        add(3, 100);
        appendNext(at(5, 10));
        rejectNext(0);
        appendNext(at(5, 11));
        assertThat(ends).containsExactly("2 not done OVERLOADED");
        Proposal[] found = appended.takeFor(List.of(command(5, 10), command(5, 11)));
        assertThat(found).extracting(p -> p.id).containsExactly(1L, 3L);
    }

    @Test
    void proposalOutsideTheBatchIsNotMatched() {
        add(1, 100);
        appendNext(at(5, 12));
        assertThat(appended.takeFor(List.of(command(5, 10), command(5, 11)))).isEmpty();
        assertThat(appended.takeFor(List.of(command(5, 12)))[0].id).isEqualTo(1);
    }

    @Test
    void appliedProposalIsFinishedAndItsBytesAreFree() {
        Proposal proposal = add(1, 100);
        appendNext(at(5, 10));
        assertThat(appended.takeFor(List.of(command(5, 10)))).containsExactly(proposal);
        assertThat(pendingBytes.get()).isEqualTo(proposal.weightBytes());
        appended.applied(10);
        assertThat(pendingBytes.get()).isZero();
        assertThat(proposals.deadlineNanos()).isEqualTo(Long.MAX_VALUE);
        proposals.expire(1_000, null);
        assertThat(ends).as("the applier completes it").isEmpty();
    }

    @Test
    void neverSentProposalExpiresAsNotDone() {
        add(1, 100);
        proposals.expire(99, null);
        assertThat(ends).isEmpty();
        proposals.expire(100, null);
        assertThat(ends).containsExactly("1 not done NO_LEADER");
        assertThat(proposals.isWaiting()).isFalse();
        assertThat(pendingBytes.get()).isZero();
    }

    @Test
    void admittedProposalExpiresAsUnknown() {
        add(1, 100);
        appendNext(at(5, 10));
        proposals.expire(100, null);
        assertThat(ends).containsExactly("1 unknown");
        appended.leadershipLost(0);
        assertThat(ends).as("completed once").hasSize(1);
        assertThat(pendingBytes.get()).isZero();
    }

    @Test
    void forwardedProposalExpiresAsUnknown() {
        add(1, 100);
        forwardNext(LEADER, true, 0);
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
        forwardNext(LEADER, false, 0);
        assertThat(proposals.isWaiting()).isTrue();
        proposals.expire(100, null);
        assertThat(ends).containsExactly("1 not done NO_LEADER");
    }

    @Test
    void leadersResponseCompletesAForwardedProposal() {
        for (int id = 1; id <= 4; id++) {
            add(id, 100);
        }
        for (int id = 1; id <= 4; id++) {
            forwardNext(LEADER, true, 0);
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
        forwardNext(LEADER, true, 0);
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
        forwardNext(LEADER, true, 0);
        reply(LEADER, 1, Outcome.NOT_LEADER);
        assertThat(proposals.isWaiting()).isTrue();
        forwarder.leaderChanged(OTHER, 0, 0);
        forwarder.expireReplies(REPLY_TIMEOUT);
        assertThat(ends).isEmpty();
        proposals.expire(100, null);
        assertThat(ends).containsExactly("1 not done NO_LEADER");
    }

    /** Otherwise the command is sent a third time and applied twice (simulation, seed 191). */
    @Test
    void duplicateResponseIsNotMatchedToTheNextAttempt() {
        add(1, 100);
        forwardNext(LEADER, true, 0);
        reply(LEADER, 1, Outcome.NOT_LEADER);
        forwardNext(LEADER, true, 0);
        reply(LEADER, 1, Outcome.NOT_LEADER);
        assertThat(proposals.isWaiting()).isFalse();
        reply(LEADER, lastAttempt, Outcome.DONE);
        assertThat(ends).containsExactly("1 done answer");
    }

    @Test
    void leaderChangeMakesForwardedProposalsUnknown() {
        add(1, 100);
        add(2, 100);
        forwardNext(LEADER, true, 0);
        forwardNext(OTHER, true, 0);
        forwarder.leaderChanged(OTHER, 0, 3);
        assertThat(forwarder.replyDeadlineNanos()).isEqualTo(3 + REPLY_TIMEOUT);
        forwarder.expireReplies(2 + REPLY_TIMEOUT);
        assertThat(ends).as("the leader may still respond").isEmpty();
        forwarder.expireReplies(3 + REPLY_TIMEOUT);
        assertThat(ends).containsExactly("1 unknown");
        forwarder.leaderChanged(null, 0, 50);
        forwarder.expireReplies(50 + REPLY_TIMEOUT);
        assertThat(ends).containsExactly("1 unknown", "2 unknown");
        assertThat(forwarder.replyDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
        assertThat(pendingBytes.get()).isZero();
    }

    /** This happens if a leader transfers leadership while its state machine is busy. */
    @Test
    void lateResponseOfAFormerLeaderStillCompletesTheProposal() {
        add(1, 100);
        forwardNext(LEADER, true, 0);
        forwarder.leaderChanged(null, 0, 1);
        forwarder.leaderChanged(OTHER, 0, 2);
        reply(LEADER, 1, Outcome.DONE);
        forwarder.expireReplies(100);
        assertThat(ends).containsExactly("1 done answer");
    }

    @Test
    void repeatedAnnouncementOfTheSameLeaderChangesNothing() {
        add(1, 100);
        forwardNext(LEADER, true, 0);
        forwarder.leaderChanged(LEADER, 0, 0);
        forwarder.expireReplies(REPLY_TIMEOUT);
        assertThat(ends).isEmpty();
    }

    @Test
    void brieflyLostLeaderIsStillAwaited() {
        add(1, 1_000);
        forwardNext(LEADER, true, 0);
        forwarder.leaderChanged(null, 0, 1);
        forwarder.leaderChanged(LEADER, 0, 2);
        forwarder.expireReplies(1 + REPLY_TIMEOUT);
        assertThat(ends).isEmpty();
        reply(LEADER, 1, Outcome.DONE);
        assertThat(ends).containsExactly("1 done answer");
    }

    /** The leader may have restarted and forgotten the earlier requests. */
    @Test
    void leaderThatLeadsAgainInALaterTermIsNotAwaitedForLong() {
        add(1, 1_000);
        forwardNext(LEADER, true, 0);
        forwarder.leaderChanged(null, 0, 1);
        forwarder.leaderChanged(LEADER, 1, 2);
        forwarder.expireReplies(2 + REPLY_TIMEOUT);
        assertThat(ends).containsExactly("1 unknown");
    }

    @Test
    void proposalIsAbandonedIfItsLeaderIsLostAgain() {
        add(1, 1_000);
        forwardNext(LEADER, true, 0);
        forwarder.leaderChanged(null, 0, 1);
        forwarder.leaderChanged(LEADER, 0, 2);
        forwarder.leaderChanged(OTHER, 0, 10);
        forwarder.expireReplies(9 + REPLY_TIMEOUT);
        assertThat(ends).isEmpty();
        forwarder.expireReplies(10 + REPLY_TIMEOUT);
        assertThat(ends).containsExactly("1 unknown");
    }

    @Test
    void lostLeadershipMakesUncommittedProposalsUnknownAndKeepsCommittedOnes() {
        add(1, 100);
        add(2, 100);
        appendNext(at(5, 10));
        appendNext(at(5, 11));
        appended.leadershipLost(10);
        assertThat(ends).containsExactly("2 unknown");
        Proposal[] found = appended.takeFor(List.of(command(5, 10)));
        assertThat(found[0].id).isEqualTo(1);
    }

    @Test
    void entryOfAnotherLeaderAtTheSameIndexIsNotTheProposal() {
        Proposal overwritten = add(1, 100);
        appendNext(at(5, 10));
        // One message of the next leader deposed this one, replaced 10 and committed it.
        appended.leadershipLost(11);
        Proposal[] found = appended.takeFor(List.of(command(6, 10), command(6, 11)));
        assertThat(found).isEmpty();
        assertThat(ends).containsExactly("1 not done OVERWRITTEN");
        assertThat(overwritten.finished).isTrue();
        assertThat(pendingBytes.get()).isZero();
    }

    @Test
    void forwardingReplicaReceivesTheOutcome() {
        appended.addForwarded(new Recorded(9), 5, 10);
        appended.addForwarded(new Recorded(8), 5, 11);
        Proposal[] found = appended.takeFor(List.of(command(5, 10)));
        found[0].completion.done(1, Payload.of("x"));
        appended.leadershipLost(10);
        assertThat(ends).containsExactly("9 done x", "8 unknown");
        assertThat(pendingBytes.get()).isZero();
    }

    @Test
    void closingTheReplicaEndsEveryProposalOnce() {
        add(1, 100);
        add(2, 100);
        add(3, 100);
        add(4, 100);
        appendNext(at(5, 10));
        appendNext(at(5, 11));
        forwardNext(LEADER, true, 0);
        appended.takeFor(List.of(command(5, 10)));
        appended.addForwarded(new Recorded(9), 5, 12);
        appended.leadershipLost(-1);
        proposals.failAll(new NotDone(NotDone.Reason.CLOSED, "closed"));
        assertThat(ends)
                .containsExactlyInAnyOrder(
                        "1 unknown", "2 unknown", "3 unknown", "4 not done CLOSED", "9 unknown");
        appended.applied(10);
        proposals.expire(1_000, null);
        assertThat(ends).hasSize(5);
        assertThat(pendingBytes.get()).isZero();
    }

    @Test
    void unknownOutcomeAtClosingDoesNotSayThatNothingWasDone() {
        add(1, 100);
        appendNext(at(5, 10));
        proposals.failAll(new NotDone(NotDone.Reason.CLOSED, "g was closed; nothing was done"));
        assertThat(unknowns).hasSize(1);
        assertThat(unknowns.get(0)).hasMessageEndingWith("g was closed");
    }

    @Test
    void overloadCarriesARetryHint() {
        Overloaded why = rejections.overloaded();
        assertThat(why.retryAfter()).isEqualTo(Duration.ofMillis(50));
        assertThat(why).hasMessageContaining("nothing was done");
    }

    @Test
    void snapshotFailsCoveredProposalsAsUnknownAndKeepsLaterOnes() {
        add(1, 1_000);
        add(2, 1_000);
        appendNext(at(5, 10));
        appendNext(at(5, 11));
        appended.coveredBySnapshot(9);
        assertThat(ends).isEmpty();
        appended.coveredBySnapshot(10);
        assertThat(ends).containsExactly("1 unknown");
        assertThat(appended.takeFor(List.of(command(5, 11)))).doesNotContainNull();
    }
}
