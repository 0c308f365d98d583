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
 *   <li>An account grows only while it holds less than is free for its use. One greedy account gets
 *       half, two get a third each, and space remains for a further one.
 *   <li>An empty account is granted a charge of any size while anything is free for its use, so a
 *       large command is neither starved by small ones nor refused for ever.
 * </ol>
 *
 * <p>The total can exceed the limit by one such charge per use, by one charge per thread that races
 * with another, and by {@linkplain Account#charge unconditional charges}.
 */
public final class MemoryBudget {
    /** The smallest limit. */
    public static final long MIN_LIMIT_BYTES = 1 << 20;

    private static final MemoryUse[] USES = MemoryUse.values();

    /** Keeps the counters 128 bytes apart, because different threads write them. */
    private static final int STRIDE = 16;

    private final AtomicLongArray used = new AtomicLongArray(USES.length * STRIDE);
    private volatile long limitBytes;

    /** The waiting charges of each use, oldest first. Guarded by itself. */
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
        return used.get(use.index() * STRIDE);
    }

    /** Returns how much more a use may hold; negative if it holds too much. */
    public long freeBytes(MemoryUse use) {
        long shared = limitBytes / 2;
        for (MemoryUse other : USES) {
            if (other != use) {
                shared -= Math.max(0, -freeReservedBytes(other));
            }
        }
        shared = Math.max(0, shared);
        return freeReservedBytes(use) + (use == MemoryUse.CACHE ? shared / 2 : shared);
    }

    private long freeReservedBytes(MemoryUse use) {
        return limitBytes / MemoryUse.PARTS * use.reservedParts - usedBytes(use);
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
                while (queue.hasNext() && freeBytes(use) > 0) {
                    Waiter next = queue.next();
                    if (next.account().tryCharge(next.bytes())) {
                        queue.remove();
                        granted.add(next.granted());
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
         * is granted more, unless this returns 0.
         */
        public long availableBytes() {
            return held == CLOSED ? 0 : Math.max(0, budget.freeBytes(use) - bytes());
        }

        /** Returns whether {@link #tryCharge} would succeed now. */
        public boolean fits(long bytes) {
            long now = held;
            if (now == CLOSED) {
                return false;
            }
            long needed = now == 0 ? 1 : now + bytes;
            // The first test reads one counter instead of all.
            return needed <= budget.freeReservedBytes(use) || needed <= budget.freeBytes(use);
        }

        /** Charges the bytes if they fit, and returns whether it did. */
        public boolean tryCharge(long bytes) {
            return fits(bytes) && add(bytes);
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
            budget.used.addAndGet(use.index() * STRIDE, -last);
            synchronized (budget.waiters) {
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
            budget.used.addAndGet(use.index() * STRIDE, bytes);
            return true;
        }
    }
}
