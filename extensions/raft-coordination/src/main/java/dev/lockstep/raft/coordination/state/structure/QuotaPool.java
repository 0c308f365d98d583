package dev.lockstep.raft.coordination.state.structure;

/**
 * The kinds of state that have separate limits, so that full maps cannot stop locks or rate
 * limiters. The divisors and all size estimates decide which commands run, so changing one needs a
 * new feature level.
 */
public enum QuotaPool {
    DATA(
            1,
            "maps and atomic longs",
            "Delete or shrink keys",
            "'lockstep map list', 'lockstep atomic-longs list' and 'lockstep latches"
                    + " list' list what fills it (add --group if there are several coordination"
                    + " groups)"),
    LEASES(
            2,
            "leases, holders and waiters",
            "Release some",
            "'lockstep leases list' and 'lockstep locks list' list what fills it (add"
                    + " --group if there are several coordination groups)"),
    RATE_LIMITERS(
            4,
            "rate limiters",
            "Wait until some have refilled",
            "Only rate limiters that are not full take space");

    private final int divisor;
    private final String contents;
    private final String remedy;
    private final String listing;

    QuotaPool(int divisor, String contents, String remedy, String listing) {
        this.divisor = divisor;
        this.contents = contents;
        this.remedy = remedy;
        this.listing = listing;
    }

    /** Returns this pool's limit under a group's quota. */
    public long limitBytes(long quotaBytes) {
        return quotaBytes / divisor;
    }

    /** Returns the heap that a string takes at most. */
    public static long heapBytes(String text) {
        return 48 + 2L * text.length();
    }

    private String subject() {
        return "the coordination group's quota for " + contents;
    }

    /**
     * Rewords a {@link #refusal} for the caller: it names latches, which the replicated text omits,
     * and adds the commands that list the contents of the pool.
     */
    public static String forCaller(String refusal) {
        for (QuotaPool pool : values()) {
            if (refusal.startsWith(pool.subject())) {
                return refusal.replace(DATA.contents, "maps, atomic longs and latches")
                                .replace(DATA.remedy, "Delete keys, atomic longs or latches")
                        + ". "
                        + pool.listing
                        + ", and 'lockstep resources' shows who holds it";
            }
        }
        return refusal;
    }

    /** The text is a command's response, which replicas of all versions must compute alike. */
    public String refusal(long usedBytes, long growthBytes, long quotaBytes) {
        return subject()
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
