package dev.lockstep.raft.runtime;

import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.RaftListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sees that the loops of a host turn. Now and then each is given a task that only says that it
 * came; one that hasn't come after the bound is in a loop that something blocks, and the thread's
 * stack names it. The end loop runs the probes, and the other loops take over while it is blocked.
 * Health checks only read the result.
 */
final class LoopWatch {
    private static final Logger LOG = LoggerFactory.getLogger(LoopWatch.class);

    /** A loop that is blocked again and again is told of no more often. */
    private static final long PAUSE_NANOS = 30_000_000_000L;

    private static final int FRAMES = 40;

    private final Clock clock;
    private final long boundNanos;
    private final RaftListener listener;
    private final List<Beat> beats = new CopyOnWriteArrayList<>();
    private final ReentrantLock looking = new ReentrantLock();
    private @Nullable EventLoop end;

    /** When the loops were last probed. */
    private volatile long lookedNanos;

    private volatile boolean closed;

    /** A loop that makes no progress, and since when. */
    record Stalled(String loop, boolean isVital, long nanos) {
        @Override
        public String toString() {
            return "loop " + loop + " has not turned for " + nanos / 1_000_000 + " ms";
        }
    }

    private final class Beat {
        final String name;
        final EventLoop loop;
        final boolean isVital;
        volatile boolean waits;
        volatile boolean told;
        volatile @Nullable Thread thread;
        volatile long askedNanos;
        long toldNanos = clock.nanoTime() - PAUSE_NANOS;
        int untold;

        Beat(String name, EventLoop loop, boolean isVital) {
            this.name = name;
            this.loop = loop;
            this.isVital = isVital;
        }

        void ask(long now) {
            if (!waits) {
                askedNanos = now;
                waits = true;
                loop.execute(this::answer);
            }
        }

        private void answer() {
            thread = Thread.currentThread();
            waits = false;
            if (told) {
                told = false;
                LOG.info(
                        "Loop {} turns again, after {} ms",
                        name,
                        (clock.nanoTime() - askedNanos) / 1_000_000);
            }
        }

        long stalledNanos(long now) {
            return waits ? now - askedNanos : 0;
        }
    }

    LoopWatch(Clock clock, Duration bound, RaftListener listener) {
        this.clock = clock;
        this.boundNanos = bound.toNanos();
        this.listener = listener;
    }

    /**
     * Any thread may call it.
     *
     * @param isVital whether the process is of no use while this one doesn't turn
     */
    void add(String name, EventLoop loop, boolean isVital) {
        beats.add(new Beat(name, loop, isVital));
    }

    /** Looks again and again, in a loop that is among those. */
    void start(EventLoop loop) {
        end = loop;
        lookedNanos = clock.nanoTime();
        beats.forEach(beat -> beat.ask(lookedNanos)); // their threads are known from then on
        beats.forEach(beat -> lookAgain(beat.loop));
    }

    void close() {
        closed = true;
    }

    private void lookAgain(EventLoop loop) {
        if (!closed) {
            EventLoop.Cancellation unused =
                    loop.at(clock.nanoTime() + boundNanos / 2, () -> lookIn(loop));
        }
    }

    private void lookIn(EventLoop loop) {
        lookAgain(loop);
        long now = clock.nanoTime();
        if (closed || (loop != end && now - lookedNanos < boundNanos * 3 / 4)) {
            return;
        }
        if (wasPaused(lookedNanos, now)) {
            beats.forEach(beat -> beat.askedNanos = now);
        }
        lookedNanos = now;
        beats.forEach(beat -> beat.ask(now));
        if (looking.tryLock()) { // a listener may be blocking the thread that holds it
            try {
                for (Beat beat : beats) {
                    long nanos = beat.stalledNanos(now);
                    if (nanos >= boundNanos) {
                        tell(beat, nanos, now);
                    }
                }
            } finally {
                looking.unlock();
            }
        }
    }

    /**
     * If no loop has probed for this long, the whole process was paused and no loop is at fault.
     */
    private boolean wasPaused(long probedNanos, long now) {
        return now - probedNanos > 2 * boundNanos;
    }

    /** Returns the loops that are blocked. Has no side effects; any thread may call it. */
    List<Stalled> stalled() {
        List<Stalled> stalled = new ArrayList<>();
        if (end == null || closed) {
            return stalled; // nothing can block in a simulation
        }
        long probedNanos = lookedNanos;
        long now = clock.nanoTime();
        for (Beat beat : beats) {
            long nanos = beat.stalledNanos(wasPaused(probedNanos, now) ? probedNanos : now);
            if (nanos >= boundNanos) {
                stalled.add(new Stalled(beat.name, beat.isVital, nanos));
            }
        }
        return stalled;
    }

    private void tell(Beat beat, long nanos, long now) {
        if (beat.told) {
            return;
        }
        if (now - beat.toldNanos < PAUSE_NANOS) {
            beat.untold++;
            return;
        }
        String stack = stackOf(beat.thread);
        LOG.warn(
                "Loop {} has not turned for {} ms; what blocks it holds up everything behind"
                        + " it{}{}:\n"
                        + "{}",
                beat.name,
                nanos / 1_000_000,
                beat.untold == 0 ? "" : " (" + beat.untold + " times seen since last told)",
                beat.loop == end || ApplyLoops.isOne(beat.name)
                        ? ". Callbacks that block need RaftHost.Builder.callbacks(...)"
                        : "",
                stack);
        beat.told = true;
        beat.toldNanos = now;
        beat.untold = 0;
        listener.loopStalled(beat.name, Duration.ofNanos(nanos), stack);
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
