package dev.lockstep.raft.spi;

/**
 * Runs tasks sequentially; each task happens-before the next. In production a loop is a dedicated
 * thread or one shared by the transport. In simulation it runs in virtual time.
 */
public interface EventLoop extends AutoCloseable {
    /**
     * Submits a task. Any thread may call this method, and tasks from one thread run in submission
     * order. After the loop has terminated, the task must run in the calling thread, one caller at
     * a time, so that no request is left without a response.
     */
    void execute(Runnable task);

    /**
     * Schedules a task to run once {@link Clock#nanoTime} reaches {@code deadlineNanos}. Any thread
     * may call this method.
     *
     * @return a handle that cancels the task
     */
    Cancellation at(long deadlineNanos, Runnable task);

    /** Returns whether the caller is running in a task of this loop. */
    boolean inLoop();

    /**
     * Stops queuing tasks and waits for those already submitted. Does nothing for a loop that a
     * transport owns.
     */
    @Override
    void close();

    /** A handle to a scheduled task. */
    @FunctionalInterface
    interface Cancellation {
        /** Cancels the task if it has not started. Must be called on the task's loop. */
        void cancel();
    }
}
