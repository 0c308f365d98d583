package dev.lockstep.raft.coordination.state;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps commands out of the log until every member can apply them. Thread-safe.
 *
 * <p>The highest level that has been applied is replicated state. A level stays available once it
 * has been applied, because a refusal no longer protects an older member.
 */
public final class FeatureGate {
    private volatile int appliedLevel;
    private volatile @Nullable Supplier<Map<NodeId, Integer>> memberLevels;

    /**
     * Sets the source of the members' levels, which returns an empty map while the members are not
     * known. Without a source, the machine belongs to no group and accepts every level.
     */
    public void watch(Supplier<Map<NodeId, Integer>> levels) {
        memberLevels = levels;
    }

    /** Returns the highest feature level of the applied commands. */
    public int appliedLevel() {
        return appliedLevel;
    }

    /** Sets the highest applied level. Called on the apply thread. */
    public void setAppliedLevel(int level) {
        appliedLevel = level;
    }

    /** Throws {@link NotDone} if a member may be unable to apply a command of this level. */
    void checkProposal(int level) {
        Supplier<Map<NodeId, Integer>> source = memberLevels;
        if (level <= appliedLevel || source == null) {
            return;
        }
        Map<NodeId, Integer> levels = source.get();
        List<NodeId> older =
                levels.keySet().stream().filter(n -> levels.getOrDefault(n, 0) < level).toList();
        if (levels.isEmpty() || !older.isEmpty()) {
            throw new NotDone(
                    NotDone.Reason.REFUSED,
                    "this operation needs feature level "
                            + level
                            + " on every member, but "
                            + (levels.isEmpty()
                                    ? "this host does not know the committed membership yet"
                                    : "the members "
                                            + older
                                            + " run an older version of Lockstep or have not been"
                                            + " reached")
                            + "; nothing was done. Upgrade, start or remove them, and try again");
        }
    }
}
