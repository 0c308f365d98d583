package dev.lockstep.raft.runtime.loop;

import dev.lockstep.raft.spi.EventLoop;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stops a host at the first {@linkplain JvmErrors JVM error} that interrupts its work.
 *
 * <p>Such an error can occur between any two statements, so afterwards no queue, flag or core can
 * be trusted. The host behaves as if it had crashed, which Raft tolerates: its guarded loops run no
 * more tasks. Recording the error allocates nothing. The {@link Watchdog} reports it once memory is
 * available. Thread-safe.
 */
public final class FailStop {
    private final OpenCalls calls = new OpenCalls();
    private final RecursionLimit recursion = new RecursionLimit();
    private volatile @Nullable Throwable cause;
    private volatile Runnable onFailure = () -> {};

    static {
        JvmErrors.preload();
    }

    /** Returns the calls that must be failed if the host stops. */
    public OpenCalls calls() {
        return calls;
    }

    void onFailure(Runnable action) {
        onFailure = action;
    }

    /** Stops the host, unless it has stopped already. */
    public void fail(Throwable error) {
        if (cause == null) {
            cause = error;
            onFailure.run();
        }
    }

    /** Stops the host if a JVM error caused the exception, and returns whether one did. */
    private boolean failIfJvmError(Throwable thrown) {
        Error error = JvmErrors.in(thrown);
        if (error != null) {
            fail(error);
        }
        return error != null;
    }

    /** Stops the host if a stage of a future, which catches everything, caught a JVM error. */
    public void stageEnded(@Nullable Object unusedResult, @Nullable Throwable thrown) {
        if (thrown != null) {
            failIfJvmError(thrown);
        }
    }

    public boolean hasFailed() {
        return cause != null;
    }

    /** Returns the failure, or null while the host is running. */
    public @Nullable HostFailure failure() {
        Throwable error = cause;
        return error == null ? null : HostFailure.of(error);
    }

    /** Runs a call on the application's thread. A JVM error stops the host and is rethrown. */
    public <T> T call(Supplier<T> call) {
        T result;
        try {
            result = call.get();
        } catch (VirtualMachineError | LinkageError e) {
            // Not through fail(): the stack may be too full for a method call.
            if (cause == null) {
                cause = e;
                onFailure.run();
            }
            throw e;
        }
        if (result instanceof CompletableFuture<?> future && future.isCompletedExceptionally()) {
            recursion.rejected();
        }
        return result;
    }

    /** Like {@link #call}, for a call without a result. */
    public void run(Runnable call) {
        boolean unused =
                call(
                        () -> {
                            call.run();
                            return true;
                        });
    }

    /** Runs a task that has no caller to throw to. A JVM error stops the host. */
    public void runTask(Runnable task) {
        try {
            task.run();
        } catch (Throwable e) {
            if (!failIfJvmError(e)) {
                throw e;
            }
        }
    }

    /** Returns a view of the loop that reports JVM errors, and drops all tasks after a failure. */
    public EventLoop guard(EventLoop loop) {
        return new GuardedLoop(loop, this, true);
    }

    /** Like {@link #guard}, for a loop whose tasks must still run after a failure. */
    public EventLoop observe(EventLoop loop) {
        return new GuardedLoop(loop, this, false);
    }

    /** Returns the loop behind a view, which still runs tasks after a failure. */
    public static EventLoop unguarded(EventLoop loop) {
        return loop instanceof GuardedLoop guarded ? guarded.delegate() : loop;
    }
}
