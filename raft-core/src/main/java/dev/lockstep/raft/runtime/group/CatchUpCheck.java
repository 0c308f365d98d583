package dev.lockstep.raft.runtime.group;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.loop.Callbacks;
import dev.lockstep.raft.runtime.request.PendingBytes;
import dev.lockstep.raft.runtime.request.PendingRead;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Determines whether a replica has applied everything that was committed when it was opened. Its
 * own commit index may lag the group's, so this takes one read barrier, started when a leader is
 * first known.
 */
public final class CatchUpCheck {
    /** In election timeouts: as long as a replica may lack a leader before the log warns. */
    private static final int START_TIMEOUTS = 15;

    private final GroupContext group;
    private final long openedNanos;
    private final GroupLifecycle lifecycle;
    private volatile Runnable onCaughtUp = () -> {};
    private boolean started;
    private volatile boolean caughtUp;

    CatchUpCheck(GroupContext group, GroupLifecycle lifecycle) {
        this.group = group;
        this.openedNanos = group.clock().nanoTime();
        this.lifecycle = lifecycle;
    }

    /** Starts the check unless it has been started. Called on the group's core loop. */
    void leaderKnown() {
        if (!started) {
            started = true;
            check();
        }
    }

    /** Starts over for a replica that was reset. Called on the core loop. */
    public void clear() {
        started = false;
        caughtUp = false;
    }

    /** Sets what runs, on any thread, when the replica has caught up and passed its comparison. */
    public void onCaughtUp(Runnable action) {
        onCaughtUp = action;
    }

    public boolean hasCaughtUp() {
        return caughtUp;
    }

    /** Returns whether the replica has just been opened, and cannot be expected to serve yet. */
    public boolean isStarting() {
        long allowedNanos = START_TIMEOUTS * group.options().electionTimeout().toNanos();
        return !caughtUp && group.clock().nanoTime() - openedNanos < allowedNanos;
    }

    /** Records that a barrier was passed, before its future completes, and returns its index. */
    long reached(long index, Payload unusedResponse) {
        if (!caughtUp) {
            onCaughtUp.run();
        }
        caughtUp = true;
        group.view().endPending();
        return index;
    }

    private void check() {
        if (caughtUp || group.refusal() != null || group.view().roleView().role() == Role.HALTED) {
            return;
        }
        // The barrier bypasses the application's executor, and does not count as pending work that
        // would delay close().
        PendingRead<Long> barrier =
                new PendingRead<>(
                        new Callbacks(Runnable::run, null),
                        null,
                        this::reached,
                        null,
                        group.clock().nanoTime(),
                        Long.MAX_VALUE,
                        new PendingBytes(new LongAdder()));
        CompletableFuture<Long> unused =
                lifecycle
                        .submit(barrier, ReadLevel.LINEARIZABLE)
                        .whenComplete((index, failure) -> ended(failure));
    }

    private void ended(@Nullable Throwable failure) {
        if (failure == null) {
            group.turn().post(() -> {}); // an idle group would keep the barrier until its next turn
        } else if (group.refusal() == null) {
            group.coreLoop().after(group.options().heartbeatInterval().toNanos(), this::check);
        }
    }
}
