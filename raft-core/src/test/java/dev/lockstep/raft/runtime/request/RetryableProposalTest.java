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
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A session's proposal is safe to repeat, so it is retried where another would end as unknown. */
class RetryableProposalTest {
    private static final ReplicaId LEADER = new ReplicaId(NodeId.of("n2"), new UUID(1, 2));
    private static final ReplicaId OTHER = new ReplicaId(NodeId.of("n3"), new UUID(1, 3));

    /** Half of the retry hint that clients get. */
    private static final long REPLY_TIMEOUT = 100;

    private static final long PAUSE = Duration.ofMillis(25).toNanos();

    private final PendingBytes pendingBytes = new PendingBytes(new LongAdder());
    private long lastAttempt = 1;
    private final Proposals proposals =
            new Proposals(
                    Duration.ofMillis(25),
                    Duration.ofNanos(REPLY_TIMEOUT),
                    () -> Duration.ofMillis(50),
                    pendingBytes,
                    () -> ++lastAttempt);
    private final List<String> ends = new ArrayList<>();
    private final List<Proposal> offered = new ArrayList<>();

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
        offer();
    }

    private void offer() {
        proposals.offerAll(offered::add);
    }

    /** Returns the id of the latest attempt. */
    private long attempt() {
        return offered.get(offered.size() - 1).id;
    }

    private boolean reply(Outcome outcome) {
        return replied(LEADER, new ProposalReply(5, attempt(), outcome, 0, Payload.of("why")), 0);
    }

    /** Handles a reply in a turn of its own. */
    private boolean replied(ReplicaId from, ProposalReply reply, long nowNanos) {
        boolean retries = proposals.replied(from, reply, (task, count) -> task.run(), nowNanos);
        proposals.deliverResults();
        return retries;
    }

    @Test
    void proposalIsRetriedWithTheNextLeaderEvenIfItMayHaveBeenAppended() {
        proposals.forwarded(LEADER, true, 10);
        proposals.leaderChanged(OTHER, 0, 10);
        assertThat(ends).containsExactly("again");
        offer();
        assertThat(offered).hasSize(2);
        proposals.forwarded(OTHER, true, 20);
        replied(OTHER, new ProposalReply(5, attempt(), Outcome.DONE, 7, Payload.EMPTY), 0);
        assertThat(ends).containsExactly("again", "done");
        assertThat(pendingBytes.get()).isZero();
    }

    @Test
    void proposalSurvivesLossOfLeadership() {
        proposals.admitted(new LogPosition(5, 10), 1);
        proposals.leadershipLost(9);
        assertThat(ends).containsExactly("again");
        assertThat(proposals.isWaiting()).isTrue();
        // The entry may still commit, but no proposal waits at its index any more.
        Entry entry = new Entry(5, 10, EntryKind.SESSION_COMMAND, 0, Payload.EMPTY);
        assertThat(proposals.takeFor(List.of(entry))).isEmpty();
    }

    /** The snapshot holds the session and the response. Only the log entry is gone. */
    @Test
    void proposalSurvivesASnapshotInstall() {
        proposals.admitted(new LogPosition(5, 10), 1);
        proposals.coveredBySnapshot(9);
        assertThat(ends).isEmpty();
        proposals.coveredBySnapshot(10);
        assertThat(ends).containsExactly("again");
        assertThat(proposals.isWaiting()).isTrue();
    }

    @Test
    void proposalIsResentWhenTheLeaderDoesNotRespond() {
        proposals.forwarded(LEADER, true, 10);
        assertThat(proposals.replyDeadlineNanos()).isEqualTo(10 + REPLY_TIMEOUT);
        proposals.expireReplies(9 + REPLY_TIMEOUT);
        assertThat(ends).isEmpty();
        proposals.expireReplies(10 + REPLY_TIMEOUT);
        assertThat(ends).containsExactly("again");
        assertThat(proposals.replyDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
        offer();
        proposals.forwarded(LEADER, true, 300);
        proposals.expireReplies(299 + 2 * REPLY_TIMEOUT);
        assertThat(ends).as("it waits twice as long").containsExactly("again");
        assertThat(reply(Outcome.DONE)).isFalse();
        proposals.expireReplies(1_000);
        assertThat(ends).containsExactly("again", "done");
    }

    /**
     * Otherwise no proposal would complete if every response takes longer than the retry timeout.
     */
    @Test
    void responseToAnyAttemptCompletesTheProposal() {
        proposals.forwarded(LEADER, true, 10);
        final long first = attempt();
        proposals.expireReplies(10 + REPLY_TIMEOUT);
        offer();
        proposals.forwarded(LEADER, true, 200);
        proposals.expireReplies(200 + 2 * REPLY_TIMEOUT);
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
        proposals.forwarded(LEADER, true, 10);
        long first = attempt();
        proposals.expireReplies(10 + REPLY_TIMEOUT);
        offer();
        proposals.forwarded(LEADER, true, 20);
        assertThat(attempt()).isNotEqualTo(first);
        ProposalReply late = new ProposalReply(5, first, Outcome.NOT_LEADER, 0, Payload.EMPTY);
        assertThat(replied(LEADER, late, 0)).isFalse();
        assertThat(proposals.isWaiting()).isFalse();
    }

    @Test
    void unknownOutcomeIsRetried() {
        proposals.forwarded(LEADER, true, 10);
        assertThat(reply(Outcome.UNKNOWN)).isTrue();
        assertThat(ends).containsExactly("again");
    }

    @Test
    void rejectedAttemptDoesNotCountAsARetry() {
        proposals.forwarded(LEADER, true, 10);
        assertThat(reply(Outcome.NOT_DONE)).isTrue();
        offer();
        proposals.forwarded(LEADER, true, 20);
        assertThat(reply(Outcome.NOT_LEADER)).isTrue();
        proposals.expire(1_000, null);
        assertThat(ends).containsExactly("not done NO_LEADER");
        assertThat(pendingBytes.get()).isZero();
    }

    @Test
    void overwrittenAttemptIsRequeued() {
        proposals.admitted(new LogPosition(5, 10), 1);
        Entry other = new Entry(6, 10, EntryKind.COMMAND, 0, Payload.EMPTY);
        assertThat(proposals.takeFor(List.of(other))).containsExactly((Proposal) null);
        assertThat(ends).isEmpty();
        assertThat(proposals.isWaiting()).isTrue();
    }

    @Test
    void overloadIsReportedAtOnceUnlessAnEarlierAttemptMayHaveRun() {
        proposals.refused(Effect.Refused.Reason.OVERLOADED, 0);
        assertThat(ends).containsExactly("not done OVERLOADED");
    }

    @Test
    void proposalIsNeverNotDoneOnceAnAttemptMayHaveRun() {
        proposals.forwarded(LEADER, true, 10);
        proposals.leaderChanged(null, 0, 10);
        offer();
        proposals.refused(Effect.Refused.Reason.OVERLOADED, 0);
        proposals.resume(PAUSE);
        offer();
        proposals.forwarded(LEADER, true, 20);
        reply(Outcome.OVERLOADED);
        proposals.resume(PAUSE);
        offer();
        proposals.forwarded(LEADER, true, 30);
        reply(Outcome.NOT_LEADER);
        offer();
        proposals.forwarded(LEADER, true, 40);
        reply(Outcome.NOT_DONE);
        assertThat(ends).containsExactly("again");
        proposals.expire(1_000, null);
        assertThat(ends).containsExactly("again", "unknown");
        assertThat(pendingBytes.get()).isZero();
    }

    @Test
    void overloadedRetryBacksOffWithoutDelayingOthers() {
        proposals.forwarded(LEADER, true, 10);
        proposals.leaderChanged(null, 0, 10);
        offer();
        proposals.refused(Effect.Refused.Reason.OVERLOADED, 100);
        assertThat(proposals.isWaiting()).isFalse();
        assertThat(proposals.resumeNanos()).isEqualTo(100 + PAUSE);
        proposals.resume(100 + PAUSE - 1);
        assertThat(proposals.isWaiting()).isFalse();
        proposals.resume(100 + PAUSE);
        assertThat(proposals.isWaiting()).isTrue();
        assertThat(proposals.resumeNanos()).isEqualTo(Long.MAX_VALUE);
        offer();
        proposals.refused(Effect.Refused.Reason.DISK_FULL, 200);
        proposals.expire(1_000, null);
        assertThat(ends).containsExactly("again", "unknown");
        assertThat(proposals.resumeNanos()).as("no proposal waits").isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void closingTheReplicaEndsTheProposalAsUnknownIfAnAttemptMayHaveRun() {
        proposals.forwarded(LEADER, true, 10);
        proposals.leaderChanged(null, 0, 10);
        proposals.failAll(new NotDone(NotDone.Reason.CLOSED, "closed"));
        assertThat(ends).containsExactly("again", "unknown");
        assertThat(proposals.replyDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
        assertThat(proposals.isWaiting()).isFalse();
        assertThat(pendingBytes.get()).isZero();
    }
}
