package dev.lockstep.raft.core;

import dev.lockstep.raft.message.StateVerdict;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.StateHash;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this replica's latest state hashes, and halts it if a majority computed different ones. This applies to the leader too.
 */
final class StateWatch {
    private static final int KEPT = 8;

    private final RaftCore core;
    private final ArrayDeque<StateHash> own = new ArrayDeque<>(1);

    /**
     * Whether this replica's hash differed from the majority's.
     */
    private boolean distrusted;

    StateWatch(RaftCore core) {
        this.core = core;
    }

    boolean isDistrusted() {
        return distrusted;
    }

    void hashed(StateHash hash) {
        own.addLast(hash);
        if (own.size() > KEPT) {
            own.removeFirst();
        }
        core.behaviour().onStateHash(hash);
    }

    /**
     * Checks a verdict against the local hash. A verdict on a hash that is no longer kept, or that an earlier process reported, has no effect.
     */
    void judged(StateVerdict verdict) {
        StateHash mine = at(verdict.agreed().index());
        StateHash.Part part = verdict.part();
        if (mine != null && part.isIn(mine) && part.of(mine) != part.of(verdict.agreed())) {
            distrusted = true;
            core.halt(fault(part, mine, verdict.agreed()));
        }
    }

    private @Nullable StateHash at(long index) {
        for (StateHash hash : own) {
            if (hash.index() == index) {
                return hash;
            }
        }
        return null;
    }

    private Fault fault(StateHash.Part part, StateHash mine, StateHash agreed) {
        String evidence =
                core.self + " has hashes " + mine + ", but a majority of the full voters has " + agreed + ". ";
        return switch (part) {
            case LOG ->
                    new Fault(
                            Fault.Code.LOG_CORRUPT,
                            evidence + "This replica applied different entries from the " + "majority, so neither its log nor its state can be " + "trusted. It has stopped and must not vote again. Keep " + "its directory as evidence, and start this node with an " + "empty one.");
            case SESSIONS, MACHINE ->
                    new Fault(
                            Fault.Code.STATE_DIVERGED,
                            evidence + "The logs are the same but the states differ: the state " + "machine is not deterministic, or memory was corrupted. " + "This replica has stopped because its results may be " + "wrong. Its log is intact, but a recent snapshot may " + "contain the difference and would be restored on " + "reopening. Keep its directory as evidence, start from an" + " empty one, and replace the node through a membership " + "change.");
        };
    }
}
