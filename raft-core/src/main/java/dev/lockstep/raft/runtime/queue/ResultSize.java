package dev.lockstep.raft.runtime.queue;

import dev.lockstep.raft.runtime.result.ResultAccount;

/**
 * Estimates the size of a group's next result, as a moving average in which small results count as
 * empty. Any thread may use it; concurrent updates can lose a sample.
 */
public final class ResultSize {
    private static final int WEIGHT = 8;

    private volatile int bytes;

    public void record(int resultBytes) {
        int before = bytes;
        int counted = resultBytes > ResultAccount.SMALL_BYTES ? resultBytes : 0;
        if (before != counted) {
            bytes = before + Math.floorDiv(counted - before, WEIGHT);
        }
    }

    /** Returns the estimate, which is 0 if no recent result was large. */
    public int bytes() {
        return bytes;
    }
}
