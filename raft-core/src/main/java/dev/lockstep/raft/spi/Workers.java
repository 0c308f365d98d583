package dev.lockstep.raft.spi;

import dev.lockstep.raft.concurrent.ManagedFuture;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/** Creates a host's event loops: threads in production, or loops in virtual time in simulation. */
@FunctionalInterface
public interface Workers {
    /**
     * Creates an event loop.
     *
     * @param name the loop's purpose, such as {@code log}, for use in its thread name
     * @return a new loop, which the caller must close
     */
    EventLoop loop(String name);

    /**
     * Returns whether tasks can block a loop, so that the host should watch for stalls. The default
     * is {@code true}; simulated tasks take no time.
     */
    default boolean canStall() {
        return true;
    }

    /**
     * Returns the object that the application receives for a handle, such as an open group. A
     * simulation wraps it, so that waiting for its futures runs the loops. The default returns the
     * handle itself.
     *
     * @param api the interface through which the application uses the handle
     */
    default <T> T decorate(Class<T> api, T handle) {
        return handle;
    }

    /**
     * Starts an operation of the host on the calling thread, and returns the future that the
     * application receives. A simulation wraps the future as in {@link #decorate}.
     */
    default <T> CompletableFuture<T> call(Supplier<CompletableFuture<T>> operation) {
        return operation.get();
    }

    /**
     * Waits for a future from outside the loops. In simulation, the loops run during the wait. An
     * interrupt does not end the wait, but the interrupt status is preserved.
     *
     * @return whether the future completed, normally or exceptionally, within the timeout
     */
    default boolean await(CompletableFuture<?> future, Duration timeout) {
        long deadlineNanos = Clock.SYSTEM.nanoTime() + timeout.toNanos();
        CompletableFuture<?> managed = ManagedFuture.of(future);
        boolean interrupted = false;
        try {
            while (true) {
                try {
                    Object unused =
                            managed.get(
                                    deadlineNanos - Clock.SYSTEM.nanoTime(), TimeUnit.NANOSECONDS);
                    return true;
                } catch (ExecutionException e) {
                    return true;
                } catch (TimeoutException e) {
                    return false;
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
