package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.runtime.proposal.ProposalGate;
import dev.lockstep.raft.runtime.queue.ApplyQueue;
import dev.lockstep.raft.runtime.request.ResultReceiver;
import dev.lockstep.raft.runtime.result.ResultAccount;
import dev.lockstep.raft.spi.Clock;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles committed commands whose results are far larger than {@link ProposalGate} expected. Such
 * a command cannot be refused any more, so the group pauses while the result's receiver is
 * overdrawn. The pauses have an allowance, because a receiver that is slow or gone must not stop
 * the group; beyond it, the results are dropped. Confined to the apply queue unless noted.
 *
 * <p>{@code ResultPacingTest} simulates 200 commands that unexpectedly return 256 KiB each, with a
 * budget of 16 MiB. All results are delivered, with a peak of 6.3 MiB. Without the pause, a
 * callback executor that takes 2 ms per result gets 26 of them (peak 6.6 MiB), and a follower on a
 * 1 Gbit/s link gets 28 (peak 6.5 MiB).
 *
 * <p>{@code ResultMemoryTest} also asserts the effect.
 */
public final class ResultPacer {
    private static final long POLL_NANOS = 2_000_000;

    /** The longest pause, well below the default proposal timeout. */
    private static final long MAX_ALLOWANCE_NANOS = 2_000_000_000;

    /** The allowance grows back by the time without a pause, divided by this value. */
    private static final int REFILL_DIVISOR = 10;

    private final ApplyQueue queue;
    private final ObjLongConsumer<Runnable> timer;
    private final Clock clock;
    private long allowanceNanos = MAX_ALLOWANCE_NANOS;
    private long updatedNanos;

    /** Whether the receiver of the current command was checked and is not overdrawn. */
    private boolean cleared;

    /** Whether the queue has paused since {@link #updatedNanos}. */
    private boolean paused;

    /** Creates a pacer. The timer is thread-safe and runs a task after a delay in nanoseconds. */
    public ResultPacer(ApplyQueue queue, ObjLongConsumer<Runnable> timer, Clock clock) {
        this.queue = queue;
        this.timer = timer;
        this.clock = clock;
        this.updatedNanos = clock.nanoTime();
    }

    /** Returns whether to {@link #pause} before the next command. */
    boolean shouldPause(@Nullable ResultReceiver receiver) {
        if (paused) {
            long now = clock.nanoTime();
            allowanceNanos -= Math.min(allowanceNanos, now - updatedNanos);
            updatedNanos = now;
            paused = false;
        }
        cleared = receiver != null && !receiver.isOverdrawn();
        if (receiver == null || cleared) {
            return false;
        }
        long now = clock.nanoTime();
        allowanceNanos =
                Math.min(
                        MAX_ALLOWANCE_NANOS,
                        allowanceNanos + (now - updatedNanos) / REFILL_DIVISOR);
        updatedNanos = now;
        return allowanceNanos >= POLL_NANOS;
    }

    /** Holds back the apply queue for a moment, once the running step returns. */
    void pause() {
        paused = true;
        queue.pause(resume -> timer.accept(resume, POLL_NANOS));
    }

    /** Returns whether the result of the command that has just run must be dropped. */
    boolean mustDrop(@Nullable ResultReceiver receiver, int resultBytes) {
        boolean wasCleared = cleared;
        cleared = false;
        return resultBytes > ResultAccount.SMALL_BYTES
                && !wasCleared
                && receiver != null
                && receiver.isOverdrawn();
    }

    /** Ends this and any later pause at once, because the timer may stop. Thread-safe. */
    void close() {
        queue.endPauses();
    }
}
