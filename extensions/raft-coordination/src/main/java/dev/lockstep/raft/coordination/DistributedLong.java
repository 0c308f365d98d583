package dev.lockstep.raft.coordination;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.state.data.CounterTable;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A linearizable {@code long} that starts at zero and wraps on overflow. Thread-safe.
 *
 * <p>Internal retries never apply a write twice. Calls fail with {@link NotDone} or {@link
 * OutcomeUnknown}. A write by a thread that has lost a lock of this client, and has not unlocked
 * it, fails with {@link LockLostException}.
 */
public final class DistributedLong {
    private final Connection connection;
    private final ThreadHolds holds;
    private final String name;

    DistributedLong(Connection connection, ThreadHolds holds, String name) {
        this.holds = holds;
        this.connection = connection;
        this.name = Wire.checkName(name);
    }

    /** Returns the value. */
    public long get() {
        return connection.await(read());
    }

    /** Sets the value. Zero removes the name from the group's state. */
    public void set(long value) {
        getAndSet(value);
    }

    /** Sets the value and returns the previous one. */
    public long getAndSet(long value) {
        return write(CounterTable.set(name, value));
    }

    /** Adds to the value and returns the previous one. */
    public long getAndAdd(long delta) {
        return write(CounterTable.add(name, delta));
    }

    /** Adds to the value and returns the sum. */
    public long addAndGet(long delta) {
        return getAndAdd(delta) + delta;
    }

    /** Adds one and returns the previous value. */
    public long getAndIncrement() {
        return getAndAdd(1);
    }

    /** Adds one and returns the new value. */
    public long incrementAndGet() {
        return addAndGet(1);
    }

    /** Subtracts one and returns the new value. */
    public long decrementAndGet() {
        return addAndGet(-1);
    }

    /** Sets the value if it equals {@code expected}, and returns whether it did. */
    public boolean compareAndSet(long expected, long value) {
        return write(CounterTable.compareAndSet(name, expected, value)) == expected;
    }

    /** Reads like {@link #get} without blocking. */
    public CompletableFuture<Long> getAsync() {
        return connection.expose(read());
    }

    /** Writes like {@link #getAndSet} without blocking. */
    public CompletableFuture<Long> getAndSetAsync(long value) {
        return writeAsync(CounterTable.set(name, value), Payload::asLong);
    }

    /** Writes like {@link #addAndGet} without blocking. */
    public CompletableFuture<Long> addAndGetAsync(long delta) {
        return writeAsync(CounterTable.add(name, delta), previous -> previous.asLong() + delta);
    }

    /** Writes like {@link #compareAndSet} without blocking. */
    public CompletableFuture<Boolean> compareAndSetAsync(long expected, long value) {
        return writeAsync(
                CounterTable.compareAndSet(name, expected, value),
                previous -> previous.asLong() == expected);
    }

    private CompletableFuture<Long> read() {
        return connection
                .readTraced(CounterTable.get(name))
                .thenApply(read -> read.answer().asLong());
    }

    private long write(Payload command) {
        LockLostException lost = holds.refusalOfWrite();
        if (lost != null) {
            throw lost;
        }
        return connection.await(connection.submitTraced(command, Payload::asLong));
    }

    private <T> CompletableFuture<T> writeAsync(Payload command, Function<Payload, T> decode) {
        LockLostException lost = holds.refusalOfWrite();
        return lost == null
                ? connection.submitAsync(command, decode)
                : CompletableFuture.failedFuture(lost);
    }
}
