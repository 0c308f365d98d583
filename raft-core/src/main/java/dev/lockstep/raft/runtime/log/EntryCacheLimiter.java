package dev.lockstep.raft.runtime.log;

import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Charges evictable log entries to the budget, and evicts them when it is short. Each core loop has
 * one instance for its replicas.
 *
 * <p>Eviction uses the clock algorithm: a replica that was used since its last visit is skipped,
 * and the others drop their evictable entries until the total fits. Idle groups therefore yield
 * memory to busy ones. A loop that cannot free enough asks the other loop with the largest cache.
 */
public final class EntryCacheLimiter {
    /** Bounds one eviction pass. Otherwise every batch would scan all unevictable caches. */
    private static final int MAX_VISITS = 32;

    private final HostLogMemory host;
    private final Executor loop;

    /**
     * The next account to visit, in a ring of those that have had entries since their last visit.
     */
    private @Nullable Account hand;

    private int cachingReplicas;

    /** Written by the owning loop and read by the others. */
    private final MemoryBudget.Account charged;

    /** Whether another loop has requested eviction. */
    private final AtomicBoolean evictionRequested = new AtomicBoolean();

    /** Creates the instance for one loop. Its methods run on that loop unless noted. */
    public EntryCacheLimiter(HostLogMemory host, Executor loop) {
        this.host = host;
        this.loop = loop;
        this.charged = host.budget.account(MemoryUse.CACHE);
        host.limiters.add(this);
    }

    /** One replica's memory use. */
    public abstract static class Account {
        private long bytes;
        private boolean used;
        private boolean closed;

        /** The neighbors in the ring, or null outside it. */
        private @Nullable Account previous;

        private @Nullable Account next;

        /** Returns the last charge. Another thread may see an older value. */
        public final long chargedCacheBytes() {
            return bytes;
        }

        /** Returns the current size of the evictable entries. */
        protected abstract long cachedBytes();

        /** Drops the evictable entries. */
        protected abstract void freeMemory();
    }

    /** Marks a replica as recently used, updates its size, and evicts if necessary. */
    public void used(Account account) {
        if (account.closed) {
            return; // closed during this batch
        }
        account.used = true;
        count(account, account.cachedBytes());
        listIfCached(account);
        if (host.mustEvict()) {
            evict();
            if (host.mustEvict()) {
                requestEviction();
            }
        }
    }

    private void requestEviction() {
        EntryCacheLimiter largest = null;
        for (EntryCacheLimiter each : host.limiters) {
            boolean holdsMore = largest == null || each.charged.bytes() > largest.charged.bytes();
            largest = each != this && holdsMore ? each : largest;
        }
        if (largest != null && largest.charged.bytes() > 0) {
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
        unlist(account);
        count(account, 0);
    }

    /** Returns the number of replicas with cached entries. */
    int cachingReplicas() {
        return cachingReplicas;
    }

    private void evict() {
        // Two rounds: the first skips recently used replicas, and the second skips none.
        int left = Math.min(2 * cachingReplicas, MAX_VISITS);
        for (; left > 0 && host.mustEvict() && hand != null; left--) {
            Account account = hand;
            unlist(account);
            if (account.used) {
                account.used = false;
            } else {
                account.freeMemory();
                count(account, account.cachedBytes());
            }
            listIfCached(account);
        }
    }

    private void listIfCached(Account account) {
        if (account.bytes <= 0 || account.next != null) {
            return;
        }
        if (hand == null) {
            hand = account;
            link(account, account);
        } else {
            link(Objects.requireNonNull(hand.previous), account);
            link(account, hand);
        }
        cachingReplicas++;
    }

    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    private void unlist(Account account) {
        Account next = account.next;
        if (next == null) {
            return;
        }
        link(Objects.requireNonNull(account.previous), next);
        account.previous = null;
        account.next = null;
        cachingReplicas--;
        if (hand == account) {
            hand = cachingReplicas == 0 ? null : next;
        }
    }

    private static void link(Account first, Account second) {
        first.next = second;
        second.previous = first;
    }

    private void count(Account account, long now) {
        long more = now - account.bytes;
        if (more != 0) {
            account.bytes = now;
            charged.set(charged.bytes() + more);
        }
    }
}
