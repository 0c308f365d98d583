package dev.lockstep.raft.runtime.loop;

import dev.lockstep.raft.runtime.logging.LogThrottle;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.RaftListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Detects stalled loops by periodically submitting a probe task to each. If a probe has not run
 * within the stall timeout, the loop is reported with its thread's stack. The completion loop sends
 * the probes, and the other loops take over while it is blocked. Health checks only read the
 * result.
 *
 * <p>A loop that loads one class after another is making progress, as in a cold JVM that is short
 * of CPU. One that stays in the same load is blocked.
 *
 * <p>Each watched loop is probed twice per stall timeout, and a long pause of the whole process is
 * not blamed on any. Snapshot, query and receive loops are expected to be slow and are not watched;
 * neither are simulated loops.
 */
public final class LoopWatch {
    private static final Logger LOG = Loggers.of(LoopWatch.class);

    private static final int FRAMES = 40;

    /** The stall timeouts that a loop gets for its first task, before its thread is known. */
    private static final int TIMEOUTS_TO_START = 10;

    /** The JDK's methods that the JVM calls to load a class or to link a call site. */
    private static final List<String> LOADING =
            List.of("java.lang.ClassLoader", "java.lang.invoke.MethodHandleNatives");

    private final Clock clock;
    private final long timeoutNanos;
    private final RaftListener listener;
    private final List<Probe> probes = new CopyOnWriteArrayList<>();
    private final ReentrantLock reporting = new ReentrantLock();
    private @Nullable EventLoop completionLoop;

    /** When the loops were last probed. */
    private volatile long checkedNanos;

    private volatile boolean closed;

    /** A stalled loop and the duration of the stall. */
    public record Stalled(String loop, boolean isVital, long nanos) {
        @Override
        public String toString() {
            return "loop " + loop + " has been blocked for " + nanos / 1_000_000 + " ms";
        }
    }

    private final class Probe {
        final String name;
        final EventLoop loop;
        final boolean isVital;
        final LogThrottle reports = new LogThrottle();
        volatile boolean waits;
        volatile boolean reported;
        volatile @Nullable Thread thread;
        volatile long sentNanos;

        /** The callers of the load at the last check. Guarded by {@link #reporting}. */
        List<StackTraceElement> loadSite = List.of();

        Probe(String name, EventLoop loop, boolean isVital) {
            this.name = name;
            this.loop = loop;
            this.isVital = isVital;
        }

        void send(long now) {
            if (!waits) {
                sentNanos = now;
                waits = true;
                loop.execute(this::respond);
            }
        }

        private void respond() {
            thread = Thread.currentThread();
            waits = false;
            resume();
        }

        void resume() {
            if (reported) {
                reported = false;
                LOG.info(
                        "Loop {} resumed after {} ms",
                        name,
                        (clock.nanoTime() - sentNanos) / 1_000_000);
            }
        }

        /** Restarts the wait if the loop is loading another class than at the last check. */
        void excuseLoading(long now) {
            Thread running = thread;
            if (running != null && !reported && stalledNanos(now) > 0) {
                List<StackTraceElement> before = loadSite;
                loadSite =
                        Stream.of(running.getStackTrace())
                                .dropWhile(frame -> !isLoading(frame))
                                .skip(1) // a static initializer that blocks may be at any line
                                .toList();
                if (!loadSite.isEmpty() && !loadSite.equals(before)) {
                    sentNanos = now;
                }
            }
        }

        long stalledNanos(long now) {
            return waits ? now - sentNanos : 0;
        }
    }

    public LoopWatch(Clock clock, Duration bound, RaftListener listener) {
        this.clock = clock;
        this.timeoutNanos = bound.toNanos();
        this.listener = listener;
    }

    /**
     * Adds a loop to watch. Thread-safe.
     *
     * @param isVital whether a stall of this loop fails the liveness check
     */
    public void add(String name, EventLoop loop, boolean isVital) {
        probes.add(new Probe(name, loop, isVital));
    }

    /** Starts probing from the given loop, which must have been added. */
    public void start(EventLoop loop) {
        completionLoop = loop;
        checkedNanos = clock.nanoTime();
        long graceNanos = (TIMEOUTS_TO_START - 1) * timeoutNanos;
        probes.forEach(probe -> probe.send(checkedNanos + graceNanos)); // identifies their threads
        probes.forEach(probe -> scheduleCheck(probe.loop));
    }

    /** Restarts the wait of a loop whose running task has made progress. Thread-safe. */
    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    public void progressed(EventLoop loop) {
        for (Probe probe : probes) {
            if (probe.loop == loop) {
                probe.resume();
                probe.sentNanos = clock.nanoTime();
            }
        }
    }

    public void close() {
        closed = true;
    }

    private void scheduleCheck(EventLoop loop) {
        if (!closed) {
            EventLoop.Cancellation unused =
                    loop.at(clock.nanoTime() + timeoutNanos / 2, () -> check(loop));
        }
    }

    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    private void check(EventLoop loop) {
        scheduleCheck(loop);
        long now = clock.nanoTime();
        if (closed || (loop != completionLoop && now - checkedNanos < timeoutNanos * 3 / 4)) {
            return;
        }
        if (wasPaused(checkedNanos, now)) {
            probes.forEach(probe -> probe.sentNanos = now);
        }
        checkedNanos = now;
        probes.forEach(probe -> probe.send(now));
        if (reporting.tryLock()) { // a listener may be blocking the thread that holds it
            try {
                for (Probe probe : probes) {
                    probe.excuseLoading(now);
                    long nanos = probe.stalledNanos(now);
                    if (nanos >= timeoutNanos) {
                        report(probe, nanos, now);
                    }
                }
            } finally {
                reporting.unlock();
            }
        }
    }

    /**
     * If no loop has probed for this long, the whole process was paused and no loop is at fault.
     */
    private boolean wasPaused(long probedNanos, long now) {
        return now - probedNanos > 2 * timeoutNanos;
    }

    /** Returns the loops that are blocked. Has no side effects; any thread may call it. */
    public List<Stalled> stalled() {
        List<Stalled> stalled = new ArrayList<>();
        if (completionLoop == null || closed) {
            return stalled; // nothing can block in a simulation
        }
        long probedNanos = checkedNanos;
        long now = clock.nanoTime();
        for (Probe probe : probes) {
            long nanos = probe.stalledNanos(wasPaused(probedNanos, now) ? probedNanos : now);
            if (nanos >= timeoutNanos) {
                stalled.add(new Stalled(probe.name, probe.isVital, nanos));
            }
        }
        return stalled;
    }

    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    private void report(Probe probe, long nanos, long now) {
        if (probe.reported || !probe.reports.allows(now)) {
            return;
        }
        String stack = stackOf(probe.thread);
        LOG.warn(
                "Loop {} has been blocked for {} ms, delaying all its queued tasks{}{}:\n{}",
                probe.name,
                nanos / 1_000_000,
                probe.reports.suppressed() == 0
                        ? ""
                        : " (seen " + probe.reports.suppressed() + " times since the last report)",
                probe.loop == completionLoop || Threads.isApplyLoop(probe.name)
                        ? ". If the stack shows a callback that blocks, use RaftHost.Builder.callbacks(...)"
                        : "",
                stack);
        probe.reported = true;
        listener.loopStalled(probe.name, Duration.ofNanos(nanos), stack);
    }

    private static boolean isLoading(StackTraceElement frame) {
        return LOADING.contains(frame.getClassName()) || frame.getMethodName().equals("<clinit>");
    }

    private static String stackOf(@Nullable Thread thread) {
        if (thread == null) {
            return "(its thread is not known yet)";
        }
        StackTraceElement[] frames = thread.getStackTrace();
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < Math.min(FRAMES, frames.length); i++) {
            text.append(i == 0 ? "" : "\n").append(frames[i]);
        }
        return text + "\n(thread " + thread.getName() + ", " + thread.getState() + ")";
    }
}
