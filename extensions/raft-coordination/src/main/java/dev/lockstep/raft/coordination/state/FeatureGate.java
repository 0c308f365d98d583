package dev.lockstep.raft.coordination.state;

import dev.lockstep.raft.model.HeldBack;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps commands out of the log until every member can apply them. Thread-safe.
 *
 * <p>The highest level that has been applied is replicated state. A level stays available once it
 * has been applied, because a refusal no longer protects an older member.
 */
public final class FeatureGate {
    private volatile int appliedLevel;
    private volatile @Nullable Members members;

    /** This host's knowledge of the group's members. Called on any thread. */
    @FunctionalInterface
    public interface Members {
        /** Returns each member's feature level, or an empty map if the members are not known. */
        Map<NodeId, Integer> levels();

        /** Returns whether a short wait is unlikely to raise these levels or the applied one. */
        default boolean areSettled(Map<NodeId, Integer> levels) {
            return true;
        }
    }

    /** Sets the members. Without them, the machine belongs to no group and accepts every level. */
    public void watch(Members source) {
        members = source;
    }

    /** Returns the highest feature level of the applied commands. */
    public int appliedLevel() {
        return appliedLevel;
    }

    /** Sets the highest applied level. Called on the apply thread. */
    public void setAppliedLevel(int level) {
        appliedLevel = level;
    }

    /**
     * Throws {@link NotDone} if a member may be unable to apply a command of this level. Clients
     * retry the reason {@code BEHIND}, but not {@link HeldBack}.
     */
    void checkProposal(int level) {
        if (level <= appliedLevel) {
            return;
        }
        Members source = members;
        if (source == null) {
            return;
        }
        Map<NodeId, Integer> levels = source.levels();
        List<NodeId> older =
                levels.keySet().stream().filter(n -> levels.getOrDefault(n, 0) < level).toList();
        if (!levels.isEmpty() && older.isEmpty()) {
            return;
        }
        String need = "this operation needs feature level " + level + " on every member, but ";
        if (levels.isEmpty() || !source.areSettled(levels)) {
            throw new NotDone(
                    NotDone.Reason.BEHIND,
                    need
                            + "this host has yet to catch up or to learn the level of "
                            + (levels.isEmpty() ? "the members" : older)
                            + "; nothing was done. Try again");
        }
        if (level > appliedLevel) { // the replica may have caught up since the first check
            throw new HeldBack(
                    need
                            + "the members "
                            + older
                            + " run an older version of Lockstep or have not been reached; nothing"
                            + " was done. Upgrade, start or remove them, and try again");
        }
    }
}
