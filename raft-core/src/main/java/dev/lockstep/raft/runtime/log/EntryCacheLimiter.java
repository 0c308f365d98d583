package dev.lockstep.raft.runtime.log;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Bounds the memory that cached log entries use across a host. Each core loop has one instance for
 * its replicas.
 *
 * <p>Eviction uses the clock algorithm: a replica that was used since its last visit is skipped,
 * and the others drop their evictable entries until the total fits. Idle groups therefore yield
 * memory to busy ones. A loop that cannot free enough asks the other loop with the largest cache.
 */
public final class EntryCacheLimiter {
    /** Bounds one eviction pass. Otherwise every batch would scan all unevictable caches. */
    private static final int MAX_VISITS = 32;

    private final Budget budget;
    private final Executor loop;
    private final LinkedHashSet<Account> turns = new LinkedHashSet<>();

    /** Written by the owning loop and read by the others. */
    private final AtomicLong bytes = new AtomicLong();

    /** Whether another loop has requested eviction. */
    private final AtomicBoolean evictionRequested = new AtomicBoolean();

    /** The budget that all core loops of a host share. */
    public static final class Budget {
        private final long maxBytes;
        private final long inFlightBytes;
        private final AtomicLong bytes = new AtomicLong();
        private final List<EntryCacheLimiter> all = new CopyOnWriteArrayList<>();

        /**
         * Creates a budget.
         *
         * @param maxBytes the total above which entries are evicted
         * @param inFlightBytes the additional allowance for entries in flight, which cannot be
         *     evicted
         */
        public Budget(long maxBytes, long inFlightBytes) {
            this.maxBytes = maxBytes;
            this.inFlightBytes = inFlightBytes;
        }

        private boolean isExceeded() {
            return bytes.get() > maxBytes;
        }
    }

    /** Creates the instance for one loop. Its methods run on that loop unless noted. */
    public EntryCacheLimiter(Budget budget, Executor loop) {
        this.budget = budget;
        this.loop = loop;
        budget.all.add(this);
    }

    /** One replica's memory use. */
    public static final class Account {
        private final LongSupplier cachedBytes;
        private final Runnable freeMemory;
        private long bytes;
        private boolean used;
        private boolean closed;

        /**
         * Creates an account.
         *
         * @param cachedBytes supplies the current size of the cache
         * @param freeMemory drops the evictable entries
         */
        public Account(LongSupplier cachedBytes, Runnable freeMemory) {
            this.cachedBytes = cachedBytes;
            this.freeMemory = freeMemory;
        }
    }

    /** Marks a replica as recently used, updates its size, and evicts if necessary. */
    public void used(Account account) {
        if (account.closed) {
            return; // closed during this batch
        }
        account.used = true;
        count(account, account.cachedBytes.getAsLong());
        if (account.bytes > 0) {
            turns.add(account);
        }
        if (budget.isExceeded()) {
            evict();
            if (budget.isExceeded()) {
                requestEviction();
            }
        }
    }

    /** Returns whether leaders should reject proposals to save memory. Thread-safe. */
    public boolean isOverfull() {
        return budget.bytes.get() > budget.maxBytes + budget.inFlightBytes;
    }

    private void requestEviction() {
        EntryCacheLimiter largest = null;
        for (EntryCacheLimiter each : budget.all) {
            boolean holdsMore = largest == null || each.bytes.get() > largest.bytes.get();
            largest = each != this && holdsMore ? each : largest;
        }
        if (largest != null && largest.bytes.get() > 0) {
            largest.scheduleEviction();
        }
    }

    private void scheduleEviction() {
        if (evictionRequested.compareAndSet(false, true)) {
            loop.execute(
                    () -> {
                        evictionRequested.set(false);
                        evict();
                    });
        }
    }

    public void closed(Account account) {
        account.closed = true;
        turns.remove(account);
        count(account, 0);
    }

    /** Returns the number of replicas with cached entries. */
    int turns() {
        return turns.size();
    }

    private void evict() {
        // Two rounds: the first skips recently used replicas, and the second skips none.
        int left = Math.min(2 * turns.size(), MAX_VISITS);
        for (; left > 0 && budget.isExceeded() && !turns.isEmpty(); left--) {
            Iterator<Account> first = turns.iterator();
            Account account = first.next();
            first.remove();
            if (account.used) {
                account.used = false;
            } else {
                account.freeMemory.run();
                count(account, account.cachedBytes.getAsLong());
            }
            if (account.bytes > 0) {
                turns.add(account);
            }
        }
    }

    private void count(Account account, long now) {
        long more = now - account.bytes;
        if (more != 0) {
            account.bytes = now;
            bytes.addAndGet(more);
            budget.bytes.addAndGet(more);
        }
    }
}
