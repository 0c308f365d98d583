package dev.lockstep.raft.storage.io;

/**
 * Chooses between direct and buffered I/O for large batches, by recent timings. Direct I/O saves a
 * copy, while the page cache sizes requests to suit the device; on one virtual disk each has led by
 * a quarter at different times. An occasional trial batch uses the other mode and is compared with
 * the batch before it.
 */
final class DirectWritePolicy {
    /** Writes per trial. An interval of 16 cost a tenth of the log's throughput. */
    static final int TRIAL_EVERY = 64;

    /** The net number of trial wins needed to switch, since a single sync can be slow by chance. */
    static final int LEAD_TO_CHANGE = 3;

    private boolean usuallyPastCache = true;
    private double usualNanosPerByte;
    private int lead;
    private int writes;

    /** Returns whether the next large write should use direct I/O. */
    synchronized boolean useDirectIo() {
        return usuallyPastCache != isTrial();
    }

    /**
     * @param pastCache whether the write used direct I/O
     * @param nanos the time from the start of the write to the end of its sync
     */
    synchronized void recordTiming(boolean pastCache, long bytes, long nanos) {
        double nanosPerByte = (double) nanos / bytes;
        if (pastCache == usuallyPastCache) {
            usualNanosPerByte = nanosPerByte;
        } else {
            lead = Math.max(0, lead + (nanosPerByte < usualNanosPerByte ? 1 : -1));
            if (lead == LEAD_TO_CHANGE) {
                usuallyPastCache = pastCache;
                lead = 0;
            }
        }
        writes++;
    }

    private boolean isTrial() {
        return writes % TRIAL_EVERY == TRIAL_EVERY - 1;
    }
}
