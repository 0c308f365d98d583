package dev.lockstep.raft.runtime.log;

import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import org.jspecify.annotations.Nullable;

/**
 * A group's memory for one use. The holder counts the bytes itself and passes the total, which is
 * charged in whole units, so most commands do not write to the budget's shared counters.
 *
 * <p>The budget's rules apply, with two additions that keep stuck groups from stopping a healthy
 * one. Less than one unit is always granted, as part of the group's fixed cost. A group that holds
 * more leaves some memory for those that do not. Thread-safe.
 */
public final class GroupAccount {
    /** A power of two. */
    public static final long UNIT_BYTES = 4096;

    /**
     * The headroom is the budget divided by this. It is at most half of what these uses reserve.
     */
    private static final int HEADROOM_DIVISOR = 32;

    /** Essential commands may add the budget divided by this to a group that is at its limit. */
    private static final int ESSENTIAL_DIVISOR = 128;

    private static final long NOT_SHORT = Long.MAX_VALUE;

    private final MemoryBudget budget;
    private final MemoryUse use;

    /** Created on use, to keep idle groups small. Most groups never hold a whole unit. */
    private volatile @Nullable Charge charge;

    private static final class Charge {
        /** Guarded by the {@link GroupAccount}, as is {@link #closed}. */
        private MemoryBudget.@Nullable Account account;

        private boolean closed;
        private volatile long bytes;

        /** The least that the group has held since it began to need its allowance. */
        private volatile long shortAtBytes = NOT_SHORT;
    }

    public GroupAccount(MemoryBudget budget, MemoryUse use) {
        this.budget = budget;
        this.use = use;
    }

    /** Returns the part of a total that is charged. */
    public static long wholeUnits(long bytes) {
        return Math.max(0, bytes) & -UNIT_BYTES;
    }

    /** Returns the memory that a group leaves for others once it holds a unit. */
    public static long headroomBytes(MemoryBudget budget) {
        return budget.limitBytes() / HEADROOM_DIVISOR;
    }

    public long chargedBytes() {
        Charge current = charge;
        return current == null ? 0 : current.bytes;
    }

    /** Returns whether all groups together hold so much that releases should not be deferred. */
    public boolean isInDemand() {
        return budget.usedBytes(use) > headroomBytes(budget);
    }

    /** Returns whether a group that holds {@code heldBytes} may take more. */
    public boolean allows(long heldBytes, long moreBytes) {
        long total = heldBytes + moreBytes;
        boolean allowed =
                heldBytes < UNIT_BYTES
                        ? total < UNIT_BYTES || budget.freeBytes(use) > 0
                        : total <= limitBytes(total);
        Charge current = charge;
        if (allowed && current != null && current.shortAtBytes != NOT_SHORT) {
            current.shortAtBytes = NOT_SHORT;
        }
        return allowed;
    }

    /** Returns how much of the wanted total the group may hold. */
    public long limitBytes(long wantedBytes) {
        long headroom = headroomBytes(budget);
        if (budget.usedBytes(use) + wantedBytes <= headroom) {
            return wantedBytes; // reads one counter instead of all
        }
        return Math.min(wantedBytes, Math.max(UNIT_BYTES - 1, budget.freeBytes(use) - headroom));
    }

    /** Like {@link #allows}, with a small allowance beyond the limit for keep-alives. */
    public boolean allowsEssential(long heldBytes, long moreBytes) {
        if (allows(heldBytes, moreBytes)) {
            return true;
        }
        Charge current = openCharge();
        long least = Math.min(current.shortAtBytes, heldBytes);
        current.shortAtBytes = least;
        return heldBytes + moreBytes <= least + budget.limitBytes() / ESSENTIAL_DIVISOR
                && budget.usedBytes() < budget.limitBytes() + 2 * headroomBytes(budget);
    }

    /** Records what the group holds now. Callers on different threads must agree on an order. */
    public void set(long heldBytes) {
        if (wholeUnits(heldBytes) != chargedBytes()) {
            charge(wholeUnits(heldBytes));
        }
    }

    private synchronized void charge(long bytes) {
        Charge current = openCharge();
        if (!current.closed) {
            if (current.account == null) {
                current.account = budget.account(use);
            }
            current.bytes = bytes;
            current.account.set(bytes);
        }
    }

    private synchronized Charge openCharge() {
        Charge current = charge;
        if (current == null) {
            current = new Charge();
            charge = current;
        }
        return current;
    }

    /** Releases everything. Later calls charge nothing. */
    public synchronized void close() {
        set(0);
        openCharge().closed = true;
    }
}
