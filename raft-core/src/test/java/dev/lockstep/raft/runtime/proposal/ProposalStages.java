package dev.lockstep.raft.runtime.proposal;

import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.request.PendingBytes;
import dev.lockstep.raft.runtime.request.RefusalCauses;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/** One replica's proposals, with a test in the place of the gate and the network. */
abstract class ProposalStages {
    final PendingBytes pendingBytes = new PendingBytes(new LongAdder());
    final RefusalCauses rejections = new RefusalCauses(() -> Duration.ofMillis(50));
    final List<ForwardProposal> sent = new ArrayList<>();
    final List<Integer> resultBatches = new ArrayList<>();
    final LocalProposals proposals;
    final AppendedProposals appended;
    final Forwarder forwarder;
    long lastAttempt = 1_000;
    private boolean transportAccepts;

    ProposalStages(long replyTimeoutNanos) {
        proposals =
                new LocalProposals(
                        Duration.ofMillis(25),
                        Duration.ofNanos(replyTimeoutNanos),
                        pendingBytes,
                        () -> ++lastAttempt,
                        (task, count) -> {
                            resultBatches.add(count);
                            task.run();
                        });
        appended = new AppendedProposals(proposals);
        forwarder =
                new Forwarder(
                        proposals,
                        rejections,
                        (to, message) -> transportAccepts && sent.add((ForwardProposal) message));
    }

    Proposal next() {
        proposals.startBatch();
        return proposals.firstWaiting();
    }

    void forwardNext(ReplicaId leader, boolean isAccepted, long nowNanos) {
        transportAccepts = isAccepted;
        forwarder.forward(next(), leader, 5, nowNanos);
    }

    void appendNext(LogPosition at) {
        appended.add(next(), at.term(), at.index());
    }

    void rejectNext(long nowNanos) {
        proposals.refuseOrPostpone(next(), rejections.overloaded(), nowNanos);
    }

    /** Handles a reply in a turn of its own. */
    boolean replied(ReplicaId from, ProposalReply reply, long nowNanos) {
        boolean retries = forwarder.replied(from, reply, nowNanos);
        proposals.deliverResults();
        return retries;
    }
}
