package dev.lockstep.raft.spi;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicLongFieldUpdater;

/**
 * Bounds the memory that a host holds in proportion to its load, lag, groups and clients. Each
 * holder, such as a group, a peer or a client, has an {@link Account} per {@link MemoryUse} and
 * charges it before it allocates or accepts data. Thread-safe.
 *
 * <p>Three rules decide whether a charge fits:
 *
 * <ol>
 *   <li>Half of the budget is reserved for the uses, and they share the other half. No use can
 *       therefore starve another. The cache gets half of what the others leave of the shared half,
 *       so it shrinks as they grow.
 *   <li>An account grows by {@link FairShare#BACKLOG} within what is free for its use.
 *   <li>An empty account that the second rule refuses may borrow its first charge. Loans do not
 *       reduce what is free for others. Requests, the log and applying each have a pool of 1/32 of
 *       the budget, again divided by {@link FairShare#BACKLOG}, because stuck groups that fill up
 *       one after another leave almost nothing. In addition, while anything is free, each use lends
 *       one charge of any size at a time, so that no command is too large for the budget.
 * </ol>
 *
 * <p>The total can exceed the limit by the loans, by one charge per thread that races with another,
 * and by {@linkplain Account#charge unconditional charges}.
 */
public final class MemoryBudget {
    /** The smallest limit. */
    public static final long MIN_LIMIT_BYTES = 1 << 20;

    private static final MemoryUse[] USES = MemoryUse.values();

    /** Keeps the counters 128 bytes apart, because different threads write them. */
    private static final int STRIDE = 16;

    // The counters of each use. The loans are part of the total.
    private static final int TOTAL = 0;
    private static final int POOL_LOANS = 1;
    private static final int LARGE_LOAN = 2;

    /** Stands for the counter of a loan that cannot be granted. */
    private static final int NO_LOAN = -1;

    private final AtomicLongArray used = new AtomicLongArray(USES.length * STRIDE);
    private volatile long limitBytes;

    /** The waiting charges of each use, oldest first. Its lock also guards the loans. */
    private final List<ArrayDeque<Waiter>> waiters = new ArrayList<>();

    private volatile int waiting;

    private record Waiter(Account account, long bytes, Runnable granted) {}

    /**
     * Creates a budget.
     *
     * @throws IllegalArgumentException if the limit is below {@link #MIN_LIMIT_BYTES}
     */
    public MemoryBudget(long limitBytes) {
        this.limitBytes = checked(limitBytes);
        for (int i = 0; i < USES.length; i++) {
            waiters.add(new ArrayDeque<>());
        }
    }

    private static long checked(long limitBytes) {
        if (limitBytes < MIN_LIMIT_BYTES) {
            throw new IllegalArgumentException(
                    "the memory budget must be at least 1 MiB, but is " + limitBytes + " bytes");
        }
        return limitBytes;
    }

    /**
     * Changes the limit. Existing charges stay valid under a smaller one, and new charges do not
     * fit until enough is released. For a host's budget, use {@code RaftHost.changeOptions}, which
     * also adjusts the quotas.
     *
     * @throws IllegalArgumentException if the limit is below {@link #MIN_LIMIT_BYTES}
     */
    public void resize(long limitBytes) {
        this.limitBytes = checked(limitBytes);
        grantWaiting();
    }

    /**
     * Returns a quarter of the maximum heap. A collector can need twice the size of a large array,
     * and the application needs the rest.
     */
    public static long defaultLimitBytes() {
        return Math.max(MIN_LIMIT_BYTES, Runtime.getRuntime().maxMemory() / 4);
    }

    public long limitBytes() {
        return limitBytes;
    }

    /** Returns the most that a use may hold beside the others' present charges, without loans. */
    public long limitBytes(MemoryUse use) {
        return limitBytes / MemoryUse.PARTS * use.reservedParts + sharedBytes(use);
    }

    /** Returns the total of all charges. */
    public long usedBytes() {
        long total = 0;
        for (MemoryUse use : USES) {
            total += usedBytes(use);
        }
        return total;
    }

    /** Returns the total of the charges for one use. */
    public long usedBytes(MemoryUse use) {
        return count(use, TOTAL);
    }

    private long count(MemoryUse use, int counter) {
        return used.get(use.index() * STRIDE + counter);
    }

    private void add(MemoryUse use, int counter, long bytes) {
        used.addAndGet(use.index() * STRIDE + counter, bytes);
    }

    /** Returns how much more a use may hold; negative if it holds too much. */
    public long freeBytes(MemoryUse use) {
        return freeReservedBytes(use) + sharedBytes(use);
    }

    private long sharedBytes(MemoryUse use) {
        long shared = limitBytes / 2;
        for (MemoryUse other : USES) {
            if (other != use) {
                shared -= Math.max(0, -freeReservedBytes(other));
            }
        }
        shared = Math.max(0, shared);
        return use == MemoryUse.CACHE ? shared / 2 : shared;
    }

    private long freeReservedBytes(MemoryUse use) {
        long loans = count(use, POOL_LOANS) + count(use, LARGE_LOAN);
        return limitBytes / MemoryUse.PARTS * use.reservedParts - usedBytes(use) + loans;
    }

    /** Returns whether an account that holds {@code heldBytes} would be granted more now. */
    public boolean fits(MemoryUse use, long heldBytes, long moreBytes) {
        return isWithinShare(use, heldBytes, moreBytes)
                || (heldBytes == 0 && lender(use, moreBytes) != NO_LOAN);
    }

    private boolean isWithinShare(MemoryUse use, long heldBytes, long moreBytes) {
        long more = Math.max(1, moreBytes); // an account at its limit has no space for anything
        // The first test reads the counters of one use instead of all.
        return FairShare.BACKLOG.allows(heldBytes, more, freeReservedBytes(use))
                || FairShare.BACKLOG.allows(heldBytes, more, freeBytes(use));
    }

    /** Returns the counter from which an empty account could borrow a charge. */
    private int lender(MemoryUse use, long bytes) {
        long poolBytes = limitBytes / MemoryUse.PARTS * use.poolParts - count(use, POOL_LOANS);
        if (FairShare.BACKLOG.allows(0, Math.max(1, bytes), poolBytes)) {
            return POOL_LOANS;
        }
        return count(use, LARGE_LOAN) == 0 && freeBytes(use) > 0 ? LARGE_LOAN : NO_LOAN;
    }

    /** Opens an empty account. An account needs no closing once it is empty again. */
    public Account account(MemoryUse use) {
        return new Account(this, use);
    }

    private void grantWaiting() {
        List<Runnable> granted = new ArrayList<>(0);
        synchronized (waiters) {
            for (MemoryUse use : USES) {
                Iterator<Waiter> queue = waiters.get(use.index()).iterator();
                long refusedBytes = Long.MAX_VALUE; // the least that an empty account did not get
                while (queue.hasNext()) {
                    Waiter next = queue.next();
                    if (next.bytes() >= refusedBytes) {
                        continue;
                    }
                    if (next.account().tryCharge(next.bytes())) {
                        queue.remove();
                        granted.add(next.granted());
                    } else if (next.account().held == 0) {
                        refusedBytes = next.bytes();
                    }
                }
            }
            countWaiting();
        }
        granted.forEach(Runnable::run);
    }

    private void countWaiting() {
        int count = 0;
        for (ArrayDeque<Waiter> queue : waiters) {
            count += queue.size();
        }
        waiting = count;
    }

    /** The memory of one holder for one use. Thread-safe. */
    public static final class Account implements AutoCloseable {
        private static final long CLOSED = Long.MIN_VALUE;
        private static final AtomicLongFieldUpdater<Account> HELD =
                AtomicLongFieldUpdater.newUpdater(Account.class, "held");

        private final MemoryBudget budget;
        private final MemoryUse use;
        private volatile long held;

        /** The part of {@link #held} that is borrowed. Releases repay it first. */
        private volatile long loanBytes;

        private int lender;

        private Account(MemoryBudget budget, MemoryUse use) {
            this.budget = budget;
            this.use = use;
        }

        /** Returns what this account holds. */
        public long bytes() {
            long now = held;
            return now == CLOSED ? 0 : now;
        }

        /**
         * Returns how much this account should ask for at most, to size a batch. An empty account
         * may be granted more.
         */
        public long availableBytes() {
            return held == CLOSED ? 0 : FairShare.BACKLOG.available(bytes(), budget.freeBytes(use));
        }

        /** Returns whether {@link #tryCharge} would succeed now. */
        public boolean fits(long bytes) {
            long now = held;
            return now != CLOSED && budget.fits(use, now, bytes);
        }

        /** Charges the bytes if they fit, and returns whether it did. */
        public boolean tryCharge(long bytes) {
            long now = held;
            if (now != CLOSED && budget.isWithinShare(use, now, bytes)) {
                return add(bytes);
            }
            return now == 0 && borrow(bytes);
        }

        private boolean borrow(long bytes) {
            synchronized (budget.waiters) {
                int from = budget.lender(use, bytes);
                if (from == NO_LOAN || loanBytes > 0 || !add(bytes)) {
                    return false;
                }
                lender = from;
                loanBytes = bytes;
                budget.add(use, from, bytes);
                return true;
            }
        }

        private void repay(long bytes) {
            synchronized (budget.waiters) {
                long repaid = Math.min(bytes, loanBytes);
                loanBytes -= repaid;
                budget.add(use, lender, -repaid);
            }
        }

        /**
         * Charges the bytes even if they do not fit. This is for data that is already allocated,
         * and for work that must always proceed; the caller must bound it in another way.
         */
        public void charge(long bytes) {
            boolean unused = add(bytes);
        }

        /**
         * Charges the bytes as soon as they fit, unless the account is closed first.
         *
         * @param granted runs after the charge, on this thread or on one that releases memory; it
         *     must only hand the work to another thread
         */
        public void chargeWhenFree(long bytes, Runnable granted) {
            synchronized (budget.waiters) {
                if (held == CLOSED) {
                    return;
                }
                budget.waiters.get(use.index()).add(new Waiter(this, bytes, granted));
                budget.countWaiting();
            }
            budget.grantWaiting();
        }

        /** Returns bytes that were charged. */
        public void release(long bytes) {
            if (loanBytes > 0) {
                repay(bytes);
            }
            if (bytes != 0 && add(-bytes) && budget.waiting > 0) {
                budget.grantWaiting();
            }
        }

        /** Charges or releases the difference. Only for an account that one thread changes. */
        public void set(long bytes) {
            long more = bytes - bytes();
            if (more > 0) {
                charge(more);
            } else {
                release(-more);
            }
        }

        /** Releases everything and drops the waiting charges. Later calls change nothing. */
        @Override
        public void close() {
            long last = HELD.getAndSet(this, CLOSED);
            if (last == CLOSED) {
                return;
            }
            synchronized (budget.waiters) {
                repay(loanBytes);
                budget.add(use, TOTAL, -last);
                budget.waiters.get(use.index()).removeIf(waiter -> waiter.account() == this);
            }
            budget.grantWaiting();
        }

        private boolean add(long bytes) {
            long before;
            do {
                before = held;
                if (before == CLOSED) {
                    return false;
                }
                assert before + bytes >= 0 : use + " released " + -bytes + " of " + before;
            } while (!HELD.compareAndSet(this, before, before + bytes));
            budget.add(use, TOTAL, bytes);
            return true;
        }
    }
}
