package dev.lockstep.raft.coordination;

import dev.lockstep.raft.model.NotDone;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.Lock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A fair, reentrant, distributed lock with fencing tokens. Thread-safe. Conditions are not
 * supported.
 *
 * <p>A holder that is paused or cut off loses the lock, as does one that is revoked, exceeds a
 * maximum hold time, or {@linkplain Coordination.Builder#releaseLocksOfEndedThreads ends} without
 * unlocking or using the token. Store {@link #token} in the protected resource before reading from
 * it, and have the resource refuse tokens below the highest that it has stored. After a loss,
 * {@link #unlock} and {@link #token} throw {@link LockLostException} until the thread has unlocked
 * as often as it locked. If it tries to lock before then, the first attempt throws too, and later
 * ones acquire again, with a new token and a hold count of 1.
 *
 * <p>An acquisition that times out, is interrupted or fails never leaves the lock held.
 * Acquisitions wait through outages, and throw {@link NotDone} if the client or its group is closed
 * or refuses the request. Even a free lock takes a round trip, so {@code tryLock} waits for the
 * group's first response for at least 1 s, or for up to 10 s if the timeout is zero or absent.
 */
public interface FencedLock extends Lock {
    /**
     * Returns the current thread's fencing token. Reentrant acquisitions keep the token.
     *
     * @throws IllegalMonitorStateException if the current thread does not hold the lock
     */
    long token();

    /**
     * Returns whether the current thread is certain to hold the lock. Does not contact the group.
     */
    boolean isHeldByCurrentThread();

    /**
     * Returns how many {@link #unlock} calls the current thread owes, even if it has lost the lock.
     */
    int getHoldCount();

    /** Returns whether any client holds the lock, by a linearizable read. */
    boolean isLocked();

    /**
     * Returns a future that completes if the current thread loses the lock before unlocking it.
     *
     * @throws IllegalMonitorStateException if the current thread has not locked it
     */
    CompletableFuture<Void> lost();

    /**
     * Acquires the lock without binding it to a thread, and so without reentrancy. Cancel the
     * future to stop waiting.
     */
    CompletableFuture<Permit> acquireAsync();

    /**
     * Acquires like {@link #acquireAsync}, but yields an empty value after the timeout. Zero does
     * not queue.
     */
    CompletableFuture<Optional<Permit>> tryAcquireAsync(Duration timeout);

    /**
     * Acquires like {@link #acquireAsync}, runs a function, and releases when the stage that it
     * returns has completed. The function normally runs on a callback thread, and should not block.
     *
     * <p>Cancel the future, or call {@code orTimeout} on it, to give up at any moment. If the
     * function has not begun, it never runs. Otherwise its stage is not cancelled, and the lock
     * stays held until that stage completes.
     *
     * @param work receives the permit, and returns a stage that completes once all its work has
     *     stopped
     * @return a future that completes after the release, with the stage's result or failure. It
     *     fails with {@link LockLostException} if the lock was lost before the stage succeeded
     * @since 0.10
     */
    default <T extends @Nullable Object> CompletableFuture<T> withLockAsync(
            Function<? super Permit, ? extends CompletionStage<T>> work) {
        return ScopedCall.start(this, work);
    }

    /** Acquires like {@link #tryAcquireAsync}, and waits for the result. */
    Optional<Permit> tryAcquire(Duration timeout) throws InterruptedException;
}
