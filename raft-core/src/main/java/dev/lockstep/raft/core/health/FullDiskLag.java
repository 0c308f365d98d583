package dev.lockstep.raft.core.health;

/**
 * Tracks whether a full disk keeps this replica from serving linearizable reads. A read needs every
 * committed entry, and one entry of the current term. A replica that has them still serves, however
 * full its disk is.
 */
public final class FullDiskLag {
    /** The highest index that any leader has reported as committed. */
    private long groupCommit;

    /**
     * The value of {@link #groupCommit} when the disk was last full. It outlasts the full disk, so
     * that a little free space does not end the lag before the replica has caught up.
     */
    private long requiredIndex;

    private boolean lagging;

    /** Records an index that is committed, whether or not this replica has its entry. */
    public void committed(long index) {
        groupCommit = Math.max(groupCommit, index);
    }

    /**
     * Updates the result after an event.
     *
     * @param stalledInEarlierTerm whether the disk is full and no entry of this term is applied
     */
    public void update(boolean full, long applied, boolean stalledInEarlierTerm) {
        if (full) {
            requiredIndex = groupCommit;
        }
        lagging = applied < requiredIndex || stalledInEarlierTerm;
    }

    public boolean isLagging() {
        return lagging;
    }
}
