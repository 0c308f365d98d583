package dev.lockstep.raft.spring;

import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.KeyValue;
import dev.lockstep.raft.coordination.map.Listing;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.model.NotDone;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import net.javacrumbs.shedlock.core.ClockProvider;

/**
 * Deletes the entries of ended ShedLock locks from a full quota, such as those that earlier
 * releases wrote without a TTL. Thread-safe.
 *
 * <p>This instance's clock may be ahead, so that held locks look ended. A sweep therefore takes at
 * most the older half of the ended entries, and none if they are too few to have filled the quota.
 */
final class EndedLockSweeper {
    /** The most conditions in a transaction. */
    private static final int BATCH_KEYS = 128;

    /** About one page of entries. It bounds the memory of a sweep and the wait for its writes. */
    private static final int MAX_KEYS = 32 * BATCH_KEYS;

    /** A pause after each sweep that frees nothing keeps those under a tenth of the time. */
    private static final int PAUSE_FACTOR = 10;

    private static final Comparator<Ended> OLDEST_FIRST = Comparator.comparing(Ended::time);

    private final DistributedMap locks;
    private final AtomicLong sweeps = new AtomicLong();

    /** Guards the pause. A monitor would pin a virtual thread for the whole sweep. */
    private final ReentrantLock sweeping = new ReentrantLock();

    private Instant pausedFrom = Instant.MIN;
    private Instant pausedUntil = Instant.MIN;

    private record Ended(String name, long revision, Instant time) {}

    EndedLockSweeper(DistributedMap locks) {
        this.locks = locks;
    }

    /** Returns the number of sweeps that have found something to delete. */
    long sweeps() {
        return sweeps.get();
    }

    /**
     * Frees space for a lock, and returns whether another attempt may succeed.
     *
     * @param sweepsBefore {@link #sweeps} before the refused attempt, so that threads share a sweep
     */
    boolean sweep(String name, long sweepsBefore) {
        sweeping.lock();
        try {
            if (sweeps() != sweepsBefore) {
                return true;
            }
            Instant start = ClockProvider.now();
            if (!start.isBefore(pausedFrom) && start.isBefore(pausedUntil)) {
                return false;
            }
            long startNanos = System.nanoTime();
            if (sweepPermittedPrefix(name)) {
                sweeps.incrementAndGet();
                return true;
            }
            pausedFrom = ClockProvider.now();
            pausedUntil =
                    pausedFrom.plus(
                            Duration.ofNanos(System.nanoTime() - startNanos)
                                    .multipliedBy(PAUSE_FACTOR));
            return false;
        } finally {
            sweeping.unlock();
        }
    }

    /**
     * Sweeps the shortest permitted prefix. A client cannot ask for its rights, but they cover some
     * prefix of its lock's name.
     */
    private boolean sweepPermittedPrefix(String name) {
        for (int length = 0; length <= name.length(); length++) {
            try {
                List<Ended> ended = oldestEnded(name.substring(0, length));
                for (int from = 0; from < ended.size(); from += BATCH_KEYS) {
                    deleteIfUnchanged(
                            ended.subList(from, Math.min(ended.size(), from + BATCH_KEYS)));
                }
                return !ended.isEmpty();
            } catch (NotDone e) {
                if (e.reason() != NotDone.Reason.REFUSED) {
                    throw e;
                }
            }
        }
        return false;
    }

    private List<Ended> oldestEnded(String prefix) {
        Instant now = ClockProvider.now();
        PriorityQueue<Ended> oldest = new PriorityQueue<>(OLDEST_FIRST.reversed());
        long count = 0;
        String after = "";
        Listing page;
        do {
            page = locks.page(prefix, after, MAX_KEYS);
            for (KeyValue entry : page.entries()) {
                after = entry.key();
                Instant end = endOf(entry);
                if (!end.isAfter(now)) {
                    count++;
                    oldest.add(new Ended(entry.key(), entry.modRevision(), end));
                    if (oldest.size() > MAX_KEYS) {
                        oldest.remove();
                    }
                }
            }
        } while (page.more());
        return count < BATCH_KEYS
                ? List.of()
                : oldest.stream().sorted(OLDEST_FIRST).limit(count / 2).toList();
    }

    private static Instant endOf(KeyValue entry) {
        try {
            return Instant.parse(entry.text());
        } catch (DateTimeParseException notALock) {
            return Instant.MAX;
        }
    }

    /** Deletes a batch, or leaves it for the next sweep if one of its entries has changed. */
    private void deleteIfUnchanged(List<Ended> batch) {
        locks.commit(
                new Transaction(
                        batch.stream()
                                .map(each -> Compare.revision(each.name(), each.revision()))
                                .toList(),
                        batch.stream().map(each -> Write.delete(each.name())).toList(),
                        List.of()));
    }
}
