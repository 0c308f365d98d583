package dev.lockstep.raft.spi;

/**
 * Decides how much of a shared resource one owner, such as a group or a client, may hold.
 *
 * <p>An owner may grow only while it would then hold at most a fixed multiple of what stays free.
 * The limit is the same for all owners and falls as the resource fills, so it stops those that hold
 * the most first, and never hands out the last of the resource. An idle owner reserves nothing.
 * This is the dynamic threshold with which network switches share a packet buffer.
 *
 * <p>The methods are pure functions, so replicas that call them on replicated state agree.
 */
public enum FairShare {
    /**
     * For work in progress, where a longer queue gains nothing. One greedy owner gets half of the
     * resource, and two get a third each.
     */
    BACKLOG(1),

    /**
     * For what owners keep, where a single owner should be able to use most of the resource. One
     * greedy owner gets 7/8 of it, and two get 7/15 each.
     */
    STORED(7);

    private final int multiple;

    FairShare(int multiple) {
        this.multiple = multiple;
    }

    /**
     * Returns how much more an owner may take, which is never negative.
     *
     * @param held what the owner holds
     * @param free the limit minus what all owners hold; negative if they hold too much
     */
    public long available(long held, long free) {
        if (free <= 0) {
            return 0;
        }
        // Solves held + x <= multiple * (free - x), in a form that cannot overflow.
        int parts = multiple + 1;
        long staysFree =
                free / parts + held / parts + (free % parts + held % parts + multiple) / parts;
        return Math.max(0, free - staysFree);
    }

    /** Returns whether an owner that holds {@code held} may take {@code more}. */
    public boolean allows(long held, long more, long free) {
        return more <= available(held, free);
    }
}
