package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.model.NotDone;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The time, memory and callback threads of a group's calls, for commands that wait before they
 * become calls. Thread-safe.
 */
public interface CallResources extends Executor {
    /** Returns the time, which is virtual in a simulation. */
    long nanoTime();

    /**
     * Runs a short task of the library after a delay, unless the host or client has closed.
     *
     * @return cancels the task, from any thread
     */
    Runnable runAfter(long delayNanos, Runnable task);

    /** Returns a value that is equal for all views of the group that keep one order of writes. */
    Object orderScope();

    /** Counts a command among the group's pending calls and returns null, or returns a refusal. */
    @Nullable NotDone admit(int payloadBytes);

    /** Counts a command again that was admitted before. */
    void readmit(int payloadBytes);

    /** Stops counting a command. */
    void release(int payloadBytes);

    /** Runs a task where the group's futures complete, also after the group has closed. */
    @Override
    void execute(Runnable callback);
}
