package dev.lockstep.raft.runtime.duty;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.runtime.apply.Applier;
import dev.lockstep.raft.runtime.apply.HashBudget;
import dev.lockstep.raft.runtime.apply.StateHashing;
import java.util.SplittableRandom;

/**
 * Decides when a leader asks the replicas to hash their states: an election timeout after its log
 * has grown or a peer has connected, or later if the host's budget requires it. An idle group
 * therefore compares once, or twice if it turns out to need parts, and then writes nothing.
 */
final class ComparisonSchedule implements Duty {
    private final Leadership leader;
    private final Applier applier;

    /** The index of the latest request, or 0 if it may have missed a replica. */
    private long requestedIndex;

    private long dueNanos = NEVER;

    ComparisonSchedule(Leadership leader, Applier applier) {
        this.leader = leader;
        this.applier = applier;
    }

    /** The peer may have restarted from a snapshot, or its report may have been lost. */
    @Override
    public void peerConnected() {
        requestedIndex = 0;
    }

    @Override
    public long run(long nowNanos) {
        HashBudget.Account account = applier.hashes().account();
        StateHashing hashing = applier.hashing();
        CoreStatus core = leader.core();
        RaftOptions options = leader.options();
        long soonestNanos = nowNanos + options.electionTimeout().toNanos();
        boolean isCompared = core.lastIndex() == requestedIndex && !core.owesParts();
        if (account == null || options.compareStateEvery() == 0 || isCompared) {
            dueNanos = NEVER;
        } else if (dueNanos == NEVER) {
            dueNanos = Math.max(soonestNanos, account.reserve(nowNanos));
            if (hashing != null
                    && hashing.takeMissed()) { // or the same groups would ask together every time
                SplittableRandom random =
                        new SplittableRandom(leader.context().group().key() ^ nowNanos);
                dueNanos += random.nextLong(options.electionTimeout().toNanos());
            }
        } else if (dueNanos <= nowNanos) {
            long lastIndex = core.lastIndex();
            if (hashing == null || !hashing.isBusy()) {
                leader.step(new Event.CompareStates());
            }
            boolean isAppended = core.lastIndex() > lastIndex;
            requestedIndex = isAppended ? core.lastIndex() : requestedIndex;
            dueNanos = isAppended ? NEVER : soonestNanos;
        }
        return dueNanos;
    }
}
