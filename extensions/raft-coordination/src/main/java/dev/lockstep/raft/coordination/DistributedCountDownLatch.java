package dev.lockstep.raft.coordination;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.client.LatchWaiters;
import dev.lockstep.raft.coordination.state.data.LatchTable;
import dev.lockstep.raft.coordination.state.data.LatchTable.State;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A linearizable countdown latch that starts at zero and can be set again at zero. Thread-safe.
 *
 * <p>Internal retries never count down twice. Calls fail with {@link NotDone} or {@link
 * OutcomeUnknown}, and are refused until all members support latches. The count belongs to no
 * lease: it stays as it is if a participant dies, and takes space until {@link #delete}. Give each
 * run of a job its own name. A participant that is repeated counts down again; to count it once,
 * let it write its own key in a {@link DistributedMap} instead.
 */
public final class DistributedCountDownLatch {
    private final Connection connection;
    private final LatchWaiters waiters;
    private final String name;

    DistributedCountDownLatch(Connection connection, LatchWaiters waiters, String name) {
        this.connection = connection;
        this.waiters = waiters;
        this.name = Wire.checkName(name);
    }

    /**
     * Sets the count if it is zero, and returns whether it did.
     *
     * @throws IllegalArgumentException if the count is not positive
     */
    public boolean trySetCount(int count) {
        return connection.await(
                connection.submitTraced(
                        LatchTable.trySet(name, count), DistributedCountDownLatch::wasZero));
    }

    /** Subtracts one unless the count is zero, and returns the new count. */
    public int countDown() {
        return connection.await(
                connection.submitTraced(
                        LatchTable.countDown(name), DistributedCountDownLatch::decremented));
    }

    /**
     * Sets the count to zero, which frees the latch's space, and returns whether it was not zero.
     * Waiters return as if it had been counted down.
     */
    public boolean delete() {
        return !connection.await(
                connection.submitTraced(
                        LatchTable.delete(name), DistributedCountDownLatch::wasZero));
    }

    /** Returns the count. */
    public int getCount() {
        return connection.await(read());
    }

    /**
     * Waits through any outage until the count is zero. Once the group has seen this call, it
     * returns even if the latch is set again before this client learns of the zero.
     */
    public void await() throws InterruptedException {
        block(null);
    }

    /**
     * Waits like {@link #await()}, and returns false if it has seen no zero within the timeout.
     * However short the timeout, it waits up to a second for the group's first response.
     */
    public boolean await(Duration timeout) throws InterruptedException {
        return block(Objects.requireNonNull(timeout, "timeout"));
    }

    /** Waits like {@link #await(Duration)}. */
    public boolean await(long timeout, TimeUnit unit) throws InterruptedException {
        return block(Duration.ofNanos(unit.toNanos(timeout)));
    }

    /** Writes like {@link #trySetCount} without blocking. */
    public CompletableFuture<Boolean> trySetCountAsync(int count) {
        return connection.submitAsync(
                LatchTable.trySet(name, count), DistributedCountDownLatch::wasZero);
    }

    /** Writes like {@link #countDown} without blocking. */
    public CompletableFuture<Integer> countDownAsync() {
        return connection.submitAsync(
                LatchTable.countDown(name), DistributedCountDownLatch::decremented);
    }

    /** Writes like {@link #delete} without blocking. */
    public CompletableFuture<Boolean> deleteAsync() {
        return connection.submitAsync(LatchTable.delete(name), before -> !wasZero(before));
    }

    /** Reads like {@link #getCount} without blocking. */
    public CompletableFuture<Integer> getCountAsync() {
        return connection.expose(read());
    }

    /** Waits like {@link #await()} without blocking. Cancelling the future ends the wait. */
    public CompletableFuture<Void> awaitAsync() {
        CompletableFuture<Boolean> opened = waiters.await(name, null);
        return connection.expose(opened.thenAccept(unused -> {}), () -> opened.cancel(false));
    }

    /**
     * Waits like {@link #await(Duration)} without blocking. Cancelling the future ends the wait.
     */
    public CompletableFuture<Boolean> awaitAsync(Duration timeout) {
        CompletableFuture<Boolean> opened =
                waiters.await(name, Objects.requireNonNull(timeout, "timeout"));
        return connection.expose(opened, () -> opened.cancel(false));
    }

    private boolean block(@Nullable Duration timeout) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        CompletableFuture<Boolean> opened = waiters.await(name, timeout);
        try {
            return connection.blockedCalls().awaitInterruptibly(opened);
        } finally {
            opened.cancel(false);
        }
    }

    private CompletableFuture<Integer> read() {
        return connection
                .readTraced(LatchTable.get(name))
                .thenApply(read -> State.decode(read.answer()).count());
    }

    private static boolean wasZero(Payload before) {
        return State.decode(before).count() == 0;
    }

    private static int decremented(Payload before) {
        return Math.max(0, State.decode(before).count() - 1);
    }
}
