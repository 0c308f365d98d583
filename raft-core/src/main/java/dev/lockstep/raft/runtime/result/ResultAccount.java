package dev.lockstep.raft.runtime.result;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Supplier;

/**
 * The results that a host holds for one receiver, such as a client's connection. A result's size is
 * known only once it is built, so it is charged unconditionally, and the host builds no further
 * ones for a receiver that is over its share of {@link MemoryUse#RESULTS}. Thread-safe.
 *
 * <p>A server in front of a host opens an account per connection, starts reads with {@link #read},
 * and passes the futures of proposals to {@link #watch}. It charges a result in a synchronous stage
 * of its future, before it hands it to another thread, and releases it once the socket has taken
 * it.
 */
public final class ResultAccount implements AutoCloseable {
    /** Results up to this size need no charge, because the limits on requests bound their total. */
    public static final int SMALL_BYTES = 1024;

    /**
     * Caps the expected results in flight, which otherwise take 1/16 of the budget: the reserve for
     * results.
     */
    private static final long MAX_WINDOW_BYTES = 16 << 20;

    private final MemoryBudget budget;
    private final MemoryBudget.Account account;
    private final long maxBytes;

    /** Implemented by the futures that a host returns. */
    public interface Watchable {
        /** Makes the call depend on the account's room. */
        void resultGoesTo(ResultAccount account);
    }

    /** Opens an account that only the budget limits. */
    public ResultAccount(MemoryBudget budget) {
        this(budget, Long.MAX_VALUE);
    }

    /** Opens an account whose share is at most {@code maxBytes}. */
    public ResultAccount(MemoryBudget budget, long maxBytes) {
        this.budget = budget;
        this.account = budget.account(MemoryUse.RESULTS);
        this.maxBytes = maxBytes;
    }

    /**
     * Declares that a call's result will be charged to this account. If the account has no room
     * when the query is due to run or the command to be appended, the call fails with {@code
     * Overloaded}. Does nothing for a future that is not a host's or derived from one.
     *
     * @return the same future
     */
    public <F extends Future<?>> F watch(F call) {
        if (call instanceof Watchable watchable) {
            watchable.resultGoesTo(this);
        }
        return call;
    }

    /**
     * Starts and {@linkplain #watch watches} a read, or fails it with {@link Overloaded}. The
     * account is checked first, because a fast query can run before its future is returned.
     */
    public <T> CompletableFuture<T> read(Supplier<CompletableFuture<T>> start) {
        return hasRoom(bytes()) ? watch(start.get()) : ManagedFuture.failed(refusal());
    }

    /** Returns the failure of a request whose receiver has no room. */
    public static Overloaded refusal() {
        return new Overloaded(
                "earlier results still wait for their client, peer or callback executor, and have"
                        + " used its share of the memory budget; nothing was done. Send fewer"
                        + " requests at once, or raise memory-bytes",
                Duration.ofMillis(10));
    }

    /** Charges a result that has been built. */
    public void charge(long bytes) {
        account.charge(bytes);
    }

    /** Returns bytes that were charged. */
    public void release(long bytes) {
        account.release(bytes);
    }

    public long bytes() {
        return account.bytes();
    }

    /** Returns whether a result of about this size may be built. Small ones are refused last. */
    public boolean hasRoom(long expectedBytes) {
        return expectedBytes <= SMALL_BYTES
                ? !isOverdrawn()
                : bytes() < maxBytes && account.fits(1);
    }

    /**
     * Returns whether this account or the host exceeds its share by more than the commands in
     * flight were expected to add.
     */
    public boolean isOverdrawn() {
        long slack = 2 * windowBytes(budget);
        long held = bytes();
        if (held <= slack && budget.usedBytes(MemoryUse.RESULTS) <= slack) {
            return false; // reads one counter instead of all
        }
        long free = budget.freeBytes(MemoryUse.RESULTS);
        return held - slack > maxBytes || free < -slack || held - free > 2 * slack;
    }

    /** Returns the total expected size of the results of one group's commands in flight. */
    public static long windowBytes(MemoryBudget budget) {
        return Math.min(MAX_WINDOW_BYTES, budget.limitBytes() / 16);
    }

    /** Releases everything. Later charges are ignored, and the account has no room. */
    @Override
    public void close() {
        account.close();
    }
}
