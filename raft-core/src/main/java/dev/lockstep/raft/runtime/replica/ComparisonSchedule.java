package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.runtime.apply.StateHashing;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * Decides when a leader asks the replicas to run their state hashers: an election timeout after its
 * log has grown or a peer has connected, or later if the host's budget requires it. An idle group
 * therefore compares once, and then writes nothing. Confined to the core loop.
 */
final class ComparisonSchedule {
    private final RaftCore core;
    private final StateHashing hashing;
    private final Consumer<Event> step;
    private final long seed;

    /** The index of the latest request, or 0 if it may have missed a replica. */
    private long requestedIndex;

    private long dueNanos = RaftCore.NO_DEADLINE;

    ComparisonSchedule(RaftCore core, StateHashing hashing, Consumer<Event> step, long seed) {
        this.core = core;
        this.hashing = hashing;
        this.step = step;
        this.seed = seed;
    }

    /** The peer may have restarted from a snapshot, or its report may have been lost. */
    void peerConnected() {
        requestedIndex = 0;
    }

    long deadlineNanos() {
        return dueNanos;
    }

    /** Requests a comparison if one is due, or else schedules one. Called in a leader's turn. */
    void drain(long nowNanos, RaftOptions options) {
        long soonestNanos = nowNanos + options.electionTimeout().toNanos();
        if (options.compareStateEvery() == 0 || core.lastIndex() == requestedIndex) {
            dueNanos = RaftCore.NO_DEADLINE;
        } else if (dueNanos == RaftCore.NO_DEADLINE) {
            dueNanos = Math.max(soonestNanos, hashing.reserve(nowNanos));
            if (hashing.takeMissed()) { // or the same groups would ask together every time
                SplittableRandom random = new SplittableRandom(seed ^ nowNanos);
                dueNanos += random.nextLong(options.electionTimeout().toNanos());
            }
        } else if (dueNanos <= nowNanos) {
            long lastIndex = core.lastIndex();
            if (!hashing.isBusy()) {
                step.accept(new Event.CompareStates());
            }
            boolean isAppended = core.lastIndex() > lastIndex;
            requestedIndex = isAppended ? core.lastIndex() : requestedIndex;
            dueNanos = isAppended ? RaftCore.NO_DEADLINE : soonestNanos;
        }
    }
}
