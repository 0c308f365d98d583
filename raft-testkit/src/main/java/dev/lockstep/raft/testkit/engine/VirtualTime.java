package dev.lockstep.raft.testkit.engine;

import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Schedules and executes a simulation's events in time order, without reading a real clock. The
 * seed determines the order of simultaneous events.
 *
 * <p>An event is instantaneous. Time that it {@linkplain #spend spends}, as in a blocking write,
 * delays the next task of its loop, which leaves a window for a crash between a task's submission
 * and its execution. If time advanced within an event, other events would see its later memory
 * writes too early. A state machine that needs time to pass within a call {@linkplain #sleep
 * sleeps}, which splits its task into several events.
 *
 * <p>This class is not thread-safe.
 */
public final class VirtualTime {
    private static final long TIE_BITS = -1L << 40;

    private final EventQueue queue = new EventQueue();
    private final TraceHash trace = new TraceHash();
    private final RecentEvents recent = new RecentEvents(this);
    private final Sometimes sometimes = new Sometimes();
    private final SeededRandom random;
    private final SeededRandom ties;
    private long eventNanos;
    private long spentNanos;
    private long sequence;
    private boolean sleepAllowed;
    private @Nullable Throwable failure;

    public VirtualTime(long seed) {
        random = new SeededRandom(seed);
        ties = random.fork("ties");
    }

    /** Returns the nanoseconds of virtual time since the simulation began. */
    public long now() {
        return eventNanos;
    }

    /** Returns the nanoseconds that the current event has spent. */
    public long spent() {
        return spentNanos;
    }

    /**
     * Returns the simulation's root random stream, which components {@linkplain SeededRandom#fork
     * fork}.
     */
    public SeededRandom random() {
        return random;
    }

    public TraceHash trace() {
        return trace;
    }

    /** Returns this run's coverage counters. */
    public Sometimes sometimes() {
        return sometimes;
    }

    /** Returns the recent events, for diagnosing a failure. */
    public RecentEvents recent() {
        return recent;
    }

    /**
     * Schedules a task.
     *
     * @param atNanos the virtual time; a time in the past means now
     * @param kind a label, included in the trace hash
     * @param owner the owning process's number, included in the trace hash
     */
    public void at(long atNanos, String kind, int owner, Runnable task) {
        // The random high bits keep code from relying on the order of simultaneous events; the
        // sequence number makes the order total.
        long rank = (ties.nextLong() & TIE_BITS) | (sequence++ & ~TIE_BITS);
        queue.add(new EventQueue.Event(Math.max(atNanos, eventNanos), rank, kind, owner, task));
    }

    /** Schedules a task that belongs to no process after a delay. */
    public void after(long delayNanos, String kind, Runnable task) {
        at(now() + delayNanos, kind, -1, task);
    }

    /**
     * Delays the next task of the current event's loop.
     *
     * @throws IllegalArgumentException if {@code nanos} is negative
     */
    public void spend(long nanos) {
        if (nanos < 0) {
            throw new IllegalArgumentException("time spent must not be negative: " + nanos);
        }
        spentNanos += nanos;
    }

    /**
     * Lets state machines {@link #sleep} from now on. Each task of an apply or snapshot loop then
     * costs two thread switches. Kill or close all processes after the run to release the threads.
     */
    public void allowSleep() {
        sleepAllowed = true;
    }

    boolean isSleepAllowed() {
        return sleepAllowed;
    }

    /** Returns whether the caller runs in a task that can {@link #sleep}. */
    public boolean canSleep() {
        return Coroutine.current() != null;
    }

    /**
     * Blocks the calling apply, query or snapshot loop while virtual time advances and other loops
     * run. Returns early if the loop is closed or its process is killed. The caller must not hold a
     * lock that other loops need.
     *
     * @throws IllegalArgumentException if {@code nanos} is negative
     * @throws IllegalStateException unless the caller {@linkplain #canSleep can sleep}
     */
    public void sleep(long nanos) {
        if (nanos < 0) {
            throw new IllegalArgumentException("sleep time must not be negative: " + nanos);
        }
        Coroutine task = Coroutine.current();
        if (task == null) {
            throw new IllegalStateException(
                    "only a state machine that is called by its host can sleep in virtual time,"
                            + " and only after allowSleep()");
        }
        task.sleep(nanos);
    }

    /**
     * Fails the run after the current event. Later errors are attached to the first as suppressed
     * exceptions.
     */
    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    public void fail(Throwable error) {
        if (failure == null) {
            failure = error;
        } else if (failure != error) {
            failure.addSuppressed(error);
        }
    }

    /**
     * Executes the next event.
     *
     * @return false if there is none
     * @throws SimulationError if the run has {@linkplain #fail failed}
     */
    public boolean step() {
        EventQueue.Event event = queue.poll();
        if (event == null) {
            return false;
        }
        eventNanos = Math.max(eventNanos, event.atNanos); // it is overdue after a jump
        spentNanos = 0;
        trace.add(event.atNanos, event.kind, event.owner);
        event.task.run();
        spentNanos = 0;
        Throwable error = failure;
        if (error != null) {
            throw new SimulationError("at " + seconds(eventNanos) + " in " + event.kind, error);
        }
        return true;
    }

    /** Advances virtual time without executing events. Those that become due run late, in order. */
    public void jump(long nanos) {
        eventNanos = Math.addExact(eventNanos, nanos);
    }

    /** Advances virtual time by the given duration, executing all events that become due. */
    public void runFor(long nanos) {
        long end = now() + nanos;
        EventQueue.Event next = queue.peek();
        while (next != null && next.atNanos <= end) {
            step();
            next = queue.peek();
        }
        eventNanos = Math.max(eventNanos, end);
    }

    /**
     * Executes events until the condition holds.
     *
     * @return true if it holds; false if {@code limitNanos} passed or the events ran out first
     */
    public boolean runUntil(BooleanSupplier condition, long limitNanos) {
        long end = now() + limitNanos;
        while (!condition.getAsBoolean()) {
            EventQueue.Event next = queue.peek();
            if (next == null || next.atNanos > end) {
                eventNanos = Math.max(eventNanos, end);
                return condition.getAsBoolean();
            }
            step();
        }
        return true;
    }

    /** Formats a time in seconds, such as {@code 12.345678s}. */
    public static String seconds(long nanos) {
        return String.format("%d.%06ds", nanos / 1_000_000_000, nanos % 1_000_000_000 / 1_000);
    }
}
