package dev.lockstep.raft.runtime.queue;

import dev.lockstep.raft.spi.Clock;

/**
 * Times the entries that a state machine applies, with one clock reading for a <em>stride</em> of
 * them. Reading the clock can cost more than a command. Confined to the apply queue.
 *
 * <p>A stride doubles while it is short, and otherwise falls back to one entry. If commands become
 * slow within a stride, the next check of {@link ApplyLoops} ends it. No result waits for a stride.
 */
public final class Strides {
    /** Beyond this, the clock is a negligible part of each entry's cost. */
    private static final int MAX_ENTRIES = 64;

    /** A stride that takes longer costs about a thousand clock readings. */
    private static final long SHORT_NANOS = 50_000;

    private final ApplyLoad load;
    private final Clock clock;

    private int length = 1;

    // The current stride.
    private long startNanos;
    private int entries;
    private int commands;

    public Strides(ApplyLoad load, Clock clock) {
        this.load = load;
        this.clock = clock;
    }

    /** Returns the number of entries that are expected to take only a moment. */
    public int length() {
        return length;
    }

    /** Starts a stride. The time since the last one is not part of any command's cost. */
    public void startAt(long nowNanos) {
        startNanos = nowNanos;
    }

    /** Records that the current entry has reached the state machine. */
    public void commandRan() {
        commands++;
    }

    /** Records the end of an entry, with its callbacks. */
    public void applied(long index) {
        boolean wasChecked = load.reached(index);
        if (++entries >= length || wasChecked) {
            long unusedNanos = end();
        }
    }

    /** Ends the stride, if it has an entry, and returns when the last one ended. */
    public long end() {
        if (entries == 0) {
            return startNanos;
        }
        long now = clock.nanoTime();
        if (commands > 0) {
            load.applied(commands, now - startNanos, now);
        } else {
            load.progressed(now);
        }
        length = now - startNanos < SHORT_NANOS ? Math.min(MAX_ENTRIES, length + entries) : 1;
        startNanos = now;
        entries = 0;
        commands = 0;
        return now;
    }
}
