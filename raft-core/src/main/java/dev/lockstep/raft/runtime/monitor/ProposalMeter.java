package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.RaftMetrics;

/** Records the latency and outcome of one local proposal. Thread-safe. */
public record ProposalMeter(GroupId group, Clock clock, RaftMetrics metrics, long proposedNanos) {
    public long now() {
        return clock.nanoTime();
    }

    public void completed(long answeredNanos) {
        long now = clock.nanoTime();
        metrics.completed(group, now - answeredNanos, now - proposedNanos);
    }

    public void refused(NotDone.Reason cause) {
        metrics.proposalRefused(group, cause);
    }

    public void unknown() {
        metrics.proposalUnknown(group);
    }
}
