package dev.lockstep.raft.runtime.loop;

import dev.lockstep.raft.model.Fault;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the errors that the JVM can throw from any statement: {@link VirtualMachineError} and
 * {@link LinkageError}. A handler that cannot undo the interrupted work passes them on to {@link
 * FailStop}.
 */
public final class JvmErrors {
    private static final int MAX_CAUSES = 8;
    private static final int MAX_ATTEMPTS = 20;
    private static final int PROBE_BYTES = 256 << 10;
    private static final long PAUSE_NANOS = 100_000_000;

    @SuppressWarnings("UnusedVariable") // keeps the JIT compiler from removing the allocation
    private static volatile byte @Nullable [] probe;

    private JvmErrors() {}

    /** Initializes the classes that handle errors, because a full heap would prevent that. */
    static void preload() {
        Error unusedError = in(new Throwable());
        Fault.Code unusedCode = Fault.Code.JVM_ERROR;
        LockSupport.parkNanos(0);
    }

    /** Returns the innermost JVM error in the chain of causes, or null. Does not allocate. */
    static @Nullable Error in(Throwable thrown) {
        Error found = null;
        Throwable cause = thrown;
        for (int i = 0; cause != null && i < MAX_CAUSES; i++, cause = cause.getCause()) {
            if (cause instanceof VirtualMachineError || cause instanceof LinkageError) {
                found = (Error) cause;
            }
        }
        return found;
    }

    /** Throws the JVM error that caused an exception, if there is one. */
    public static void rethrow(Throwable thrown) {
        Error error = in(thrown);
        if (error != null) {
            throw error;
        }
    }

    /**
     * Like {@link #rethrow}, for an exception from a state machine. A stack overflow or a missing
     * class there is a defect of that machine, and must not stop the other groups.
     */
    public static void rethrowOutOfMemory(Throwable thrown) {
        if (in(thrown) instanceof OutOfMemoryError error) {
            throw error;
        }
    }

    /**
     * Runs an idempotent action, and repeats it if memory runs out. Waits for as long as the heap
     * is full, but gives up on an action that keeps failing although there is space.
     */
    public static void retry(Runnable action) {
        for (int attempt = 1; ; attempt++) {
            try {
                action.run();
                return;
            } catch (RuntimeException | Error e) {
                if (attempt == MAX_ATTEMPTS || !(in(e) instanceof OutOfMemoryError)) {
                    throw e;
                }
                pause();
                awaitHeap();
            }
        }
    }

    /** Blocks while the heap is full. */
    static void awaitHeap() {
        while (true) {
            try {
                probe = new byte[PROBE_BYTES];
                probe = null;
                return;
            } catch (OutOfMemoryError e) {
                pause();
            }
        }
    }

    /** Spaces out attempts, because each failed allocation costs a full garbage collection. */
    static void pause() {
        LockSupport.parkNanos(PAUSE_NANOS);
    }
}
