package dev.lockstep.raft.spring;

import static dev.lockstep.raft.spring.EndedLocks.BATCH_KEYS;
import static java.lang.Integer.MAX_VALUE;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.spring.EndedLocks.Entry;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import net.javacrumbs.shedlock.core.ClockProvider;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when to delete the entries of {@link EndedLocks}. Thread-safe.
 *
 * <p>Routine sweeps keep the quota free for other writers. They run in the background while the map
 * is large, and the first one at once and on one page, because the instance may be short-lived. A
 * small map costs no write and no thread. Sweeps run one at a time, and only a lock that the quota
 * has refused waits for one.
 *
 * <p>A sweep needs two clocks to agree that a lock has ended: this instance's, and the log time.
 *
 * <p>The entries that one sweep deletes are limited, and so is the time spent in scans. {@code
 * EndedLocksTest} asserts the effect.
 */
final class EndedLockSweeper {
    private static final Logger LOG = LoggerFactory.getLogger(EndedLockSweeper.class);

    /** Ten times the clock offset of which a host warns. */
    private static final Duration CLOCK_MARGIN = Duration.ofSeconds(10);

    /** A pause after each sweep that frees nothing keeps those under a tenth of the time. */
    private static final int PAUSE_FACTOR = 10;

    /** Every instance has a timer, so its scans get only a hundredth of the time. */
    private static final int TIMER_PAUSE_FACTOR = 100;

    private static final Map<Coordination, WeakReference<EndedLockSweeper>> SHARED =
            new WeakHashMap<>();

    final LogTime logTime;
    private final DistributedMap locks;
    private final ObjLongConsumer<Runnable> timer;

    /** The attempts to lock, by each prefix that this client has been permitted to sweep. */
    private final Map<String, AtomicLong> attempts = new ConcurrentHashMap<>();

    private final AtomicLong sweeps = new AtomicLong();

    /** The prefixes whose size is being read, or whose sweep is scheduled or running. */
    private final Set<String> busyPrefixes = ConcurrentHashMap.newKeySet();

    /** Fair, so that a refused lock waits for one scan. */
    private final ReentrantLock sweeping = new ReentrantLock(true);

    private volatile long sweepNanos;
    private Instant pausedFrom = Instant.MIN;
    private Instant pausedUntil = Instant.MIN;

    /** Creates a sweeper whose timer runs a task, which may block, after some nanoseconds. */
    EndedLockSweeper(LogTime logTime, DistributedMap locks, ObjLongConsumer<Runnable> timer) {
        this.logTime = logTime;
        this.locks = locks;
        this.timer = timer;
    }

    /** Returns the sweeper that all providers of an instance share, so that they need one timer. */
    static EndedLockSweeper of(Coordination coordination, DistributedMap locks) {
        synchronized (SHARED) {
            WeakReference<EndedLockSweeper> known = SHARED.get(coordination);
            EndedLockSweeper sweeper = known == null ? null : known.get();
            if (sweeper == null) {
                sweeper =
                        new EndedLockSweeper(
                                LogTime.of(coordination), locks, EndedLockSweeper::runLater);
                SHARED.put(coordination, new WeakReference<>(sweeper));
            }
            return sweeper;
        }
    }

    /**
     * Starts a thread, because the JDK's shared timer would keep the application's class loader.
     */
    private static void runLater(Runnable task, long delayNanos) {
        Runnable delayed =
                () -> {
                    try {
                        TimeUnit.NANOSECONDS.sleep(delayNanos);
                        task.run();
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                };
        Thread thread = new Thread(null, delayed, "lockstep-shedlock-sweep", 0, false);
        thread.setDaemon(true);
        thread.start();
    }

    /** Lets one thread check the map's size, at a prefix's first lock and once per batch. */
    void onAttempt(String name) {
        String known = knownPrefixOf(name);
        AtomicLong count = attempts.get(known);
        if ((count == null || count.incrementAndGet() % BATCH_KEYS == 0)
                && busyPrefixes.add(known)) {
            boolean isLarge = false;
            try {
                isLarge = onPermittedPrefix(name, this::isLarge);
            } finally {
                setTimerIf(isLarge, name, known, count == null ? 0 : CLOCK_MARGIN.toNanos());
            }
        }
    }

    /** Waits for the first page's sweep, if it runs, because the instance may be about to exit. */
    @SuppressWarnings("LockNotBeforeTry") // nothing runs under the lock
    void onUnlock() {
        if (sweepNanos == 0) {
            sweeping.lock();
            sweeping.unlock();
        }
    }

    private boolean isLarge(String prefix) {
        return locks.page(prefix, "", BATCH_KEYS).more();
    }

    private void setTimerIf(boolean isNeeded, String name, String busyPrefix, long delayNanos) {
        String known = knownPrefixOf(name);
        busyPrefixes.remove(busyPrefix);
        if (isNeeded && busyPrefixes.add(known)) {
            try {
                timer.accept(() -> onTimer(name, known), delayNanos);
            } catch (OutOfMemoryError atThreadLimit) {
                busyPrefixes.remove(known); // a later lock sets the timer
            }
        }
    }

    private void onTimer(String name, String prefix) {
        boolean repeats = false;
        try {
            boolean unused = onPermittedPrefix(name, each -> delete(each, 1, false) > 0);
            while (onPermittedPrefix(name, each -> delete(each, MAX_VALUE, false) >= BATCH_KEYS)) {}
            repeats = onPermittedPrefix(name, this::isLarge);
        } catch (RaftException e) {
            LOG.debug("Could not delete the entries of ended ShedLock locks", e);
            repeats = !(e instanceof NotDone refusal && refusal.reason() == NotDone.Reason.CLOSED);
        } finally {
            long delayNanos = Math.max(CLOCK_MARGIN.toNanos(), TIMER_PAUSE_FACTOR * sweepNanos);
            setTimerIf(repeats, name, prefix, delayNanos);
        }
    }

    /** Runs one sweep, and returns the number of entries that it has tried to delete. */
    private int delete(String prefix, int pages, boolean isQuotaFull) {
        sweeping.lock();
        try {
            long startNanos = System.nanoTime();
            Duration margin = isQuotaFull ? Duration.ZERO : CLOCK_MARGIN;
            Instant now = ClockProvider.now().minus(margin);
            List<Entry> ended = EndedLocks.scan(locks, prefix, now, pages);
            if (!ended.isEmpty()) {
                Instant confirmed = logTime.now().minus(margin);
                ended = ended.stream().filter(each -> !each.end().isAfter(confirmed)).toList();
            }
            EndedLocks.delete(locks, ended);
            sweeps.addAndGet(ended.isEmpty() ? 0 : 1);
            sweepNanos = System.nanoTime() - startNanos;
            return ended.size();
        } finally {
            sweeping.unlock();
        }
    }

    /** Returns the number of sweeps that have found something to delete. */
    long sweeps() {
        return sweeps.get();
    }

    /**
     * Frees space for a lock that the quota has refused, and returns whether another attempt may
     * succeed.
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
            if (onPermittedPrefix(name, prefix -> delete(prefix, MAX_VALUE, true) > 0)) {
                return true;
            }
            pausedFrom = ClockProvider.now();
            pausedUntil = pausedFrom.plusNanos(PAUSE_FACTOR * sweepNanos);
            return false;
        } finally {
            sweeping.unlock();
        }
    }

    /**
     * Sweeps the shortest permitted prefix. A client cannot ask for its rights, but they cover some
     * prefix of its lock's name.
     */
    private boolean onPermittedPrefix(String name, Predicate<String> sweep) {
        for (int length = knownPrefixOf(name).length(); length <= name.length(); length++) {
            String prefix = name.substring(0, length);
            try {
                boolean result = sweep.test(prefix);
                attempts.putIfAbsent(prefix, new AtomicLong());
                return result;
            } catch (NotDone e) {
                throwUnlessRefused(e);
                attempts.remove(prefix);
            }
        }
        return false;
    }

    private String knownPrefixOf(String name) {
        return attempts.keySet().stream()
                .filter(name::startsWith)
                .min(Comparator.naturalOrder())
                .orElse("");
    }

    private static void throwUnlessRefused(NotDone e) {
        if (e.reason() != NotDone.Reason.REFUSED) {
            throw e;
        }
    }
}
