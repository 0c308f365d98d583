package dev.lockstep.raft.runtime;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.spi.Clock;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * What one group's state machine is to do: one task after the other, each seeing all that the ones
 * before it did, in whichever loop has the queue's turn. Any thread may add tasks.
 */
final class ApplyQueue implements Executor {
    /** Then other groups have their turn; or earlier, when these took that time. */
    private static final int AT_ONCE = 16;

    private static final long TURN_NANOS = 2_000_000;

    private final GroupId group;
    private final ConcurrentLinkedQueue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    /** Whether it waits for its turn, or has it. */
    private final AtomicBoolean isDue = new AtomicBoolean();

    private final Clock clock;
    private volatile ApplyShare share;

    /** Not volatile: a thread only compares it with itself, and sees its own writes. */
    private @Nullable Thread runner;

    /** Counts begins and ends of turns, so it is odd within one. */
    private volatile int turns;

    /** {@link #turns} at the last look. */
    private volatile int seen;

    /** How many looks in a row have found the same turn, after the first. */
    private volatile int foundAgain;

    ApplyQueue(GroupId group, ApplyShare share, Clock clock) {
        this.group = group;
        this.share = share;
        this.clock = clock;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        becomeDue();
    }

    private void becomeDue() {
        if (!isDue.get() && isDue.compareAndSet(false, true)) {
            share.add(this);
        }
    }

    /** Its turn. What a task throws is the loop's to tell; the next tasks have their turn later. */
    void run() {
        int turn = turns + 1;
        turns = turn;
        runner = Thread.currentThread();
        try {
            long begunNanos = clock.nanoTime();
            for (int i = 0; i < AT_ONCE; i++) {
                Runnable task = tasks.poll();
                if (task == null) {
                    break;
                }
                task.run();
                if (clock.nanoTime() - begunNanos >= TURN_NANOS) {
                    break;
                }
            }
        } finally {
            runner = null;
            turns = turn + 1;
            isDue.set(false);
            if (!tasks.isEmpty()) {
                becomeDue();
            }
        }
    }

    /** Whether one turn has taken all the time since the last look. One thread looks. */
    boolean takesLong() {
        int now = turns;
        boolean isSame = now % 2 != 0 && now == seen;
        foundAgain = isSame ? foundAgain + 1 : 0;
        seen = now;
        return isSame;
    }

    /** How many looks in a row have found it in the turn that it has now. Any thread may ask. */
    int foundAgain() {
        return turns == seen ? foundAgain : 0;
    }

    /** From its next turn on it belongs there. */
    void moveTo(ApplyShare other) {
        share = other;
    }

    boolean isRunningOnCurrentThread() {
        return runner == Thread.currentThread();
    }

    GroupId group() {
        return group;
    }

    ApplyShare share() {
        return share;
    }
}
