package dev.lockstep.raft.coordination;

import dev.lockstep.raft.model.NotDone;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A fair, distributed semaphore whose permits return when their holder's lease ends. Thread-safe.
 *
 * <p>Timeouts and failures are those of {@link FencedLock}. An acquisition also fails with {@link
 * NotDone} ({@code REFUSED}) while the name is in use with another capacity. A count must be
 * between 1 and the capacity.
 */
public interface FencedSemaphore {
    /** Waits for {@code count} permits, which are granted and released together. */
    Permit acquire(int count) throws InterruptedException;

    /** Waits for one permit. */
    default Permit acquire() throws InterruptedException {
        return acquire(1);
    }

    /** Waits for permits, and returns an empty value after the timeout. Zero does not queue. */
    Optional<Permit> tryAcquire(int count, Duration timeout) throws InterruptedException;

    /** Acquires without blocking. Cancel the future to stop waiting. */
    CompletableFuture<Permit> acquireAsync(int count);

    /** Acquires like {@link #tryAcquire} without blocking. Cancel the future to stop waiting. */
    CompletableFuture<Optional<Permit>> tryAcquireAsync(int count, Duration timeout);

    /** Returns the number of permits that are not held, by a linearizable read. */
    int availablePermits();
}
