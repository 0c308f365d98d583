package dev.lockstep.raft.core.health;

import dev.lockstep.raft.core.state.Environment;

/**
 * Estimates how long requests would wait if this replica became the leader now. A replica can have
 * the whole log and make steady progress, and still be far from serving.
 *
 * <p>The estimate is the time that committed entries wait to be applied. Work of unknown length
 * counts as at least an election timeout: restoring a snapshot, and applying the entries found at
 * startup or missed while there was no contact with a leader. So does closing.
 */
public final class Readiness {
    private final Environment env;
    private boolean open;
    private boolean closing;
    private boolean restoring;
    private boolean restoringAtOpen;
    private boolean contactResumed;

    /** The last entry found at startup, or 0 once it is applied. */
    private long replayIndex;

    /** The last entry that was committed in this replica's absence, or 0 once it is applied. */
    private long missedIndex;

    /** The committed entry whose wait is being timed, or 0 if everything is applied. */
    private long sampleIndex;

    private long sampledNanos = Environment.NO_DEADLINE;

    /** How long the previous sample waited, in nanoseconds. */
    private long previousWait;

    Readiness(Environment env) {
        this.env = env;
    }

    /** Starts the estimate, when the host has attached a state machine. */
    public void opened(long lastIndex) {
        open = true;
        replayIndex = lastIndex;
    }

    /** Records whether the host is restoring the snapshot found at startup. */
    public void restoringAtOpen(boolean now) {
        restoringAtOpen = now;
    }

    public void closing() {
        closing = true;
    }

    /** Records a message from a leader after a period without one. */
    public void contactResumed() {
        contactResumed = open;
    }

    /** Records the commit index of an append, before its entries are added to the log. */
    public void leaderCommitted(long index, long lastIndex) {
        if (contactResumed && index > lastIndex) {
            missedIndex = index;
        }
        contactResumed = false;
    }

    /**
     * Updates the estimate after an event.
     *
     * @param lacksState whether a snapshot is being restored or the log is being repaired
     */
    public void update(long applied, long committed, long lastIndex, boolean lacksState) {
        if (!open) {
            return;
        }
        restoring = lacksState;
        replayIndex = applied >= Math.min(replayIndex, lastIndex) ? 0 : replayIndex;
        missedIndex = applied >= missedIndex ? 0 : missedIndex;
        if (applied >= committed) {
            sampleIndex = 0;
        } else if (applied >= sampleIndex) {
            previousWait = sampleIndex == 0 ? 0 : env.now() - sampledNanos;
            sampleIndex = committed;
            sampledNanos = env.now();
        }
    }

    public boolean isRestoring() {
        return restoring || restoringAtOpen;
    }

    long delayNanos() {
        long wait = sampleIndex == 0 ? 0 : Math.max(previousWait, env.now() - sampledNanos);
        boolean unknown = closing || isRestoring() || replayIndex != 0 || missedIndex != 0;
        return unknown ? Math.max(wait, ReservedStalls.unknownLengthNanos(env)) : wait;
    }
}
