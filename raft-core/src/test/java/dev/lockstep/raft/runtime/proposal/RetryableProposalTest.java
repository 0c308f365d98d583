package dev.lockstep.raft.runtime.proposal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.message.ProposalReply.Outcome;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.request.Completion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A session's proposal is safe to repeat, so it is retried where another would end as unknown. */
class RetryableProposalTest extends ProposalStages {
    private static final ReplicaId LEADER = new ReplicaId(NodeId.of("n2"), new UUID(1, 2));
    private static final ReplicaId OTHER = new ReplicaId(NodeId.of("n3"), new UUID(1, 3));

    /** Half of the retry hint that clients get. */
    private static final long REPLY_TIMEOUT = 100;

    private static final long PAUSE = Duration.ofMillis(25).toNanos();

    private final List<String> ends = new ArrayList<>();

    RetryableProposalTest() {
        super(REPLY_TIMEOUT);
    }

    private final Completion completion =
            new Completion() {
                @Override
                public void done(long index, Payload result) {
                    ends.add("done");
                }

                @Override
                public void notDone(NotDone why) {
                    ends.add("not done " + why.reason());
                }

                @Override
                public void unknown(OutcomeUnknown why) {
                    ends.add("unknown");
                }

                @Override
                public void retried() {
                    ends.add("again");
                }
            };

    @BeforeEach
    void propose() {
        Proposal proposal =
                new Proposal(1, EntryKind.SESSION_COMMAND, Payload.of("x"), completion, 1_000);
        pendingBytes.add(proposal.weightBytes());
        proposals.add(proposal);
    }

    /** Returns the id of the latest attempt. */
    private long attempt() {
        return sent.get(sent.size() - 1).id();
    }

    private boolean reply(Outcome outcome) {
        return replied(LEADER, new ProposalReply(5, attempt(), outcome, 0, Payload.of("why")), 0);
    }

    @Test
    void proposalIsRetriedWithTheNextLeaderEvenIfItMayHaveBeenAppended() {
        forwardNext(LEADER, true, 10);
        forwarder.leaderChanged(OTHER, 0, 10);
        assertThat(ends).containsExactly("again");
        forwardNext(OTHER, true, 20);
        replied(OTHER, new ProposalReply(5, attempt(), Outcome.DONE, 7, Payload.EMPTY), 0);
        assertThat(ends).containsExactly("again", "done");
        assertThat(pendingBytes.get()).isZero();
    }

    @Test
    void proposalSurvivesLossOfLeadership() {
        appendNext(new LogPosition(5, 10));
        appended.leadershipLost(9);
        assertThat(ends).containsExactly("again");
        assertThat(proposals.isWaiting()).isTrue();
        // The entry may still commit, but no proposal waits at its index any more.
        Entry entry = new Entry(5, 10, EntryKind.SESSION_COMMAND, 0, Payload.EMPTY);
        assertThat(appended.takeFor(List.of(entry))).isEmpty();
    }

    /** The snapshot holds the session and the response. Only the log entry is gone. */
    @Test
    void proposalSurvivesASnapshotInstall() {
        appendNext(new LogPosition(5, 10));
        appended.coveredBySnapshot(9);
        assertThat(ends).isEmpty();
        appended.coveredBySnapshot(10);
        assertThat(ends).containsExactly("again");
        assertThat(proposals.isWaiting()).isTrue();
    }

    @Test
    void proposalIsResentWhenTheLeaderDoesNotRespond() {
        forwardNext(LEADER, true, 10);
        assertThat(forwarder.replyDeadlineNanos()).isEqualTo(10 + REPLY_TIMEOUT);
        forwarder.expireReplies(9 + REPLY_TIMEOUT);
        assertThat(ends).isEmpty();
        forwarder.expireReplies(10 + REPLY_TIMEOUT);
        assertThat(ends).containsExactly("again");
        assertThat(forwarder.replyDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
        forwardNext(LEADER, true, 300);
        forwarder.expireReplies(299 + 2 * REPLY_TIMEOUT);
        assertThat(ends).as("it waits twice as long").containsExactly("again");
        assertThat(reply(Outcome.DONE)).isFalse();
        forwarder.expireReplies(1_000);
        assertThat(ends).containsExactly("again", "done");
    }

    /**
     * Otherwise no proposal would complete if every response takes longer than the retry timeout.
     */
    @Test
    void responseToAnyAttemptCompletesTheProposal() {
        forwardNext(LEADER, true, 10);
        final long first = attempt();
        forwarder.expireReplies(10 + REPLY_TIMEOUT);
        forwardNext(LEADER, true, 200);
        forwarder.expireReplies(200 + 2 * REPLY_TIMEOUT);
        ProposalReply late = new ProposalReply(5, first, Outcome.DONE, 7, Payload.EMPTY);
        assertThat(replied(LEADER, late, 0)).isFalse();
        assertThat(ends).containsExactly("again", "again", "done");
        assertThat(proposals.isWaiting()).as("no third attempt").isFalse();
        assertThat(pendingBytes.get()).isZero();
        assertThat(reply(Outcome.DONE)).isFalse();
        assertThat(ends).as("the second response").hasSize(3);
    }

    @Test
    void lateResponseToAnEarlierAttemptIsNotMistakenForTheNext() {
        forwardNext(LEADER, true, 10);
        long first = attempt();
        forwarder.expireReplies(10 + REPLY_TIMEOUT);
        forwardNext(LEADER, true, 20);
        assertThat(attempt()).isNotEqualTo(first);
        ProposalReply late = new ProposalReply(5, first, Outcome.NOT_LEADER, 0, Payload.EMPTY);
        assertThat(replied(LEADER, late, 0)).isFalse();
        assertThat(proposals.isWaiting()).isFalse();
    }

    @Test
    void unknownOutcomeIsRetried() {
        forwardNext(LEADER, true, 10);
        assertThat(reply(Outcome.UNKNOWN)).isTrue();
        assertThat(ends).containsExactly("again");
    }

    @Test
    void rejectedAttemptDoesNotCountAsARetry() {
        forwardNext(LEADER, true, 10);
        assertThat(reply(Outcome.NOT_DONE)).isTrue();
        forwardNext(LEADER, true, 20);
        assertThat(reply(Outcome.NOT_LEADER)).isTrue();
        proposals.expire(1_000, null);
        assertThat(ends).containsExactly("not done NO_LEADER");
        assertThat(pendingBytes.get()).isZero();
    }

    @Test
    void overwrittenAttemptIsRequeued() {
        appendNext(new LogPosition(5, 10));
        Entry other = new Entry(6, 10, EntryKind.COMMAND, 0, Payload.EMPTY);
        assertThat(appended.takeFor(List.of(other))).isEmpty();
        assertThat(ends).isEmpty();
        assertThat(proposals.isWaiting()).isTrue();
    }

    @Test
    void overloadIsReportedAtOnceUnlessAnEarlierAttemptMayHaveRun() {
        rejectNext(0);
        assertThat(ends).containsExactly("not done OVERLOADED");
    }

    @Test
    void proposalIsNeverNotDoneOnceAnAttemptMayHaveRun() {
        forwardNext(LEADER, true, 10);
        forwarder.leaderChanged(null, 0, 10);
        rejectNext(0);
        proposals.resume(PAUSE);
        forwardNext(LEADER, true, 20);
        reply(Outcome.OVERLOADED);
        proposals.resume(PAUSE);
        forwardNext(LEADER, true, 30);
        reply(Outcome.NOT_LEADER);
        forwardNext(LEADER, true, 40);
        reply(Outcome.NOT_DONE);
        assertThat(ends).containsExactly("again");
        proposals.expire(1_000, null);
        assertThat(ends).containsExactly("again", "unknown");
        assertThat(pendingBytes.get()).isZero();
    }

    @Test
    void overloadedRetryBacksOffWithoutDelayingOthers() {
        forwardNext(LEADER, true, 10);
        forwarder.leaderChanged(null, 0, 10);
        rejectNext(100);
        assertThat(proposals.isWaiting()).isFalse();
        assertThat(proposals.resumeNanos()).isEqualTo(100 + PAUSE);
        proposals.resume(100 + PAUSE - 1);
        assertThat(proposals.isWaiting()).isFalse();
        proposals.resume(100 + PAUSE);
        assertThat(proposals.isWaiting()).isTrue();
        assertThat(proposals.resumeNanos()).isEqualTo(Long.MAX_VALUE);
        rejectNext(200);
        proposals.expire(1_000, null);
        assertThat(ends).containsExactly("again", "unknown");
        assertThat(proposals.resumeNanos()).as("no proposal waits").isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void closingTheReplicaEndsTheProposalAsUnknownIfAnAttemptMayHaveRun() {
        forwardNext(LEADER, true, 10);
        forwarder.leaderChanged(null, 0, 10);
        proposals.failAll(new NotDone(NotDone.Reason.CLOSED, "closed"));
        assertThat(ends).containsExactly("again", "unknown");
        assertThat(forwarder.replyDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
        assertThat(proposals.isWaiting()).isFalse();
        assertThat(pendingBytes.get()).isZero();
    }
}
