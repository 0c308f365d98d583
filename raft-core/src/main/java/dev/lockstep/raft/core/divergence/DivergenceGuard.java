package dev.lockstep.raft.core.divergence;

import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.RoleTransitions;
import dev.lockstep.raft.message.Standing;
import dev.lockstep.raft.message.StateVerdict;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.StateHash;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this replica's latest state hashes, and halts it if a majority computed different ones.
 * This applies to the leader too.
 */
public final class DivergenceGuard {
    private static final int KEPT = 8;

    private final Environment env;
    private final RoleTransitions transitions;
    private List<StateHash> own = List.of();

    /** Whether this replica's hash differed from the majority's. */
    private boolean distrusted;

    public DivergenceGuard(Environment env, RoleTransitions transitions) {
        this.env = env;
        this.transitions = transitions;
    }

    /** Compares the hash of a replay with the one that the replica had at the same index. */
    public static Standing standingOfReplay(StateHash replayed, StateHash recorded) {
        // Another log means that a restore or a recovery has replaced the history.
        if (replayed.log() != recorded.log() || !HashRound.areComparable(replayed, recorded)) {
            return Standing.UNCOMPARED;
        }
        return HashRound.difference(replayed, recorded) != null
                        || SplitParts.willDiffer(replayed, recorded)
                ? Standing.DIFFERS
                : Standing.CLEARED;
    }

    public boolean isDistrusted() {
        return distrusted;
    }

    public void hashed(StateHash hash) {
        if (own.isEmpty()) {
            own = new ArrayList<>(); // allocated on use, to keep idle groups small
        }
        own.add(hash);
        // Frequent comparisons of the log must not displace a slow one of the state.
        List<StateHash> alike =
                own.stream().filter(each -> each.scheme() == hash.scheme()).toList();
        if (alike.size() > KEPT) {
            own.remove(alike.get(0));
        }
    }

    /**
     * Checks a verdict against the local hash. A verdict on a hash that is no longer kept, or that
     * an earlier process reported, has no effect.
     */
    public void onVerdict(StateVerdict verdict) {
        StateHash mine = counterpartOf(verdict.agreed());
        StateHash.Part part = verdict.part();
        if (mine != null && HashRound.difference(mine, verdict.agreed()) == part) {
            distrusted = true;
            transitions.halt(fault(part, mine, verdict.agreed()));
        }
    }

    private @Nullable StateHash counterpartOf(StateHash other) {
        for (StateHash hash : own) {
            if (hash.index() == other.index()) {
                return hash;
            }
        }
        return null;
    }

    private Fault fault(StateHash.Part part, StateHash mine, StateHash agreed) {
        String evidence =
                env.self()
                        + " has hashes "
                        + mine
                        + ", but a majority of the full voters has "
                        + agreed
                        + ". ";
        return switch (part) {
            case LOG ->
                    new Fault(
                            Fault.Code.LOG_CORRUPT,
                            evidence
                                    + "This replica applied different entries from the "
                                    + "majority, so neither its log nor its state can be "
                                    + "trusted. It has stopped and must not vote again. Copy "
                                    + "its directory as evidence, then run "
                                    + "'lockstep reset NODE --group GROUP'.");
            case SESSIONS, MACHINE ->
                    new Fault(
                            Fault.Code.STATE_DIVERGED,
                            evidence
                                    + "The logs are the same but the states differ: the state "
                                    + "machine is not deterministic, a release has changed a "
                                    + "command's effect, or memory was corrupted. A release that "
                                    + "only computes stateHash differently must raise "
                                    + "stateHashVersion, or be deployed with "
                                    + "compare-state-on-open=false. Neither is safe for a changed "
                                    + "effect or encoding: see 'Changing an effect or an encoding' "
                                    + "in docs/operations/upgrading.md. This replica has stopped. It "
                                    + "may still be the right one, if the majority runs a faulty "
                                    + "release, so copy its directory and any store, and find out "
                                    + "with Replay. "
                                    + "Only if the majority is right, correct this host's release "
                                    + "and run 'lockstep reset NODE --group GROUP'.");
        };
    }
}
