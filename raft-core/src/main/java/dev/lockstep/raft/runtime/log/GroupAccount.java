package dev.lockstep.raft.runtime.log;

import dev.lockstep.raft.concurrent.PlatformThread;
import dev.lockstep.raft.spi.FairShare;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import org.jspecify.annotations.Nullable;

/**
 * A group's memory for one use. The holder counts the bytes itself and passes the total, which is
 * charged in whole units, so most commands do not write to the budget's shared counters.
 *
 * <p>The budget's rules apply, except that less than one unit is always granted, as part of the
 * group's fixed cost. Thread-safe.
 */
public final class GroupAccount {
    /** A power of two. */
    public static final long UNIT_BYTES = 4096;

    /** A batch is at most the budget divided by this: half of what applying reserves. */
    private static final int BATCH_DIVISOR = 32;

    /** Essential commands may take the host beyond its budget by the budget divided by this. */
    private static final int HOST_ESSENTIAL_DIVISOR = 16;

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

    /** Returns the size for a batch or page of entries, if a group holds this much already. */
    public static long batchLimitBytes(MemoryBudget budget, long heldBytes) {
        long wanted = budget.limitBytes() / BATCH_DIVISOR;
        if (budget.usedBytes(MemoryUse.APPLY) == 0) {
            return wanted; // the reserve allows it, so the other counters need not be read
        }
        long more = FairShare.BACKLOG.available(heldBytes, budget.freeBytes(MemoryUse.APPLY));
        return Math.max(UNIT_BYTES - 1, Math.min(wanted, heldBytes + more));
    }

    public long chargedBytes() {
        Charge current = charge;
        return current == null ? 0 : current.bytes;
    }

    /** Returns whether all groups together hold so much that releases should not be deferred. */
    public boolean isInDemand() {
        return budget.usedBytes(use) > budget.limitBytes() / BATCH_DIVISOR;
    }

    /** Returns whether a group that holds {@code heldBytes} may take more. */
    public boolean allows(long heldBytes, long moreBytes) {
        long total = heldBytes + moreBytes;
        // The charge can lag behind the holder's count. Only a group without a unit may borrow.
        long known = heldBytes < UNIT_BYTES ? 0 : Math.max(1, Math.min(heldBytes, chargedBytes()));
        boolean allowed = total < UNIT_BYTES || budget.fits(use, known, total - known);
        Charge current = charge;
        if (allowed && current != null && current.shortAtBytes != NOT_SHORT) {
            current.shortAtBytes = NOT_SHORT;
        }
        return allowed;
    }

    /** Like {@link #allows}, with a small allowance beyond the limit for keep-alives. */
    public boolean allowsEssential(long heldBytes, long moreBytes) {
        if (allows(heldBytes, moreBytes)) {
            return true;
        }
        Charge current = PlatformThread.call(this::openCharge);
        long least = Math.min(current.shortAtBytes, heldBytes);
        current.shortAtBytes = least;
        return heldBytes + moreBytes <= least + budget.limitBytes() / ESSENTIAL_DIVISOR
                && budget.usedBytes() - budget.limitBytes()
                        < budget.limitBytes() / HOST_ESSENTIAL_DIVISOR;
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
            if (current.account.bytes() > 0 || !current.account.tryCharge(bytes)) {
                current.account.set(bytes);
            }
        }
    }

    /**
     * Like {@link #set}, for bytes that were reserved in another account, which this method takes
     * over or closes. A loan thus stays a loan, and is not granted to the next group as well.
     */
    public synchronized void set(long heldBytes, MemoryBudget.Account reservation) {
        long bytes = wholeUnits(heldBytes);
        if (bytes > 0 && chargedBytes() == 0 && reservation.bytes() > 0 && !openCharge().closed) {
            openCharge().account = reservation;
            charge(bytes);
        } else {
            set(heldBytes);
            reservation.close();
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
