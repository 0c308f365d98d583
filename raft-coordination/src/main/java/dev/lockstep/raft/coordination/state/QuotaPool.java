package dev.lockstep.raft.coordination.state;

/**
 * The kinds of state that have separate limits, so that full maps cannot stop locks or rate
 * limiters. The divisors and all size estimates decide which commands run, so changing one needs a
 * new feature level.
 */
public enum QuotaPool {
    DATA(1, "maps and atomic longs", "Delete or shrink keys"),
    LEASES(2, "leases, holders and waiters", "Release some"),
    RATE_LIMITERS(4, "rate limiters", "Wait until some have refilled");

    private final int divisor;
    private final String contents;
    private final String remedy;

    QuotaPool(int divisor, String contents, String remedy) {
        this.divisor = divisor;
        this.contents = contents;
        this.remedy = remedy;
    }

    /** Returns this pool's limit under a group's quota. */
    public long limitBytes(long quotaBytes) {
        return quotaBytes / divisor;
    }

    /** Returns the heap that a string takes at most. */
    static long heapBytes(String text) {
        return 48 + 2L * text.length();
    }

    String refusal(long usedBytes, long growthBytes, long quotaBytes) {
        return "the coordination group's quota for "
                + contents
                + " is "
                + limitBytes(quotaBytes)
                + " bytes, of which "
                + usedBytes
                + " are used, and the command needs "
                + growthBytes
                + " more; nothing was done. "
                + remedy
                + ", or raise memory-bytes: the quota derives from the smallest memory budget among"
                + " the members, which 'lockstep status' shows under MEMORY";
    }
}
