package dev.lockstep.raft.runtime.loop;

import dev.lockstep.raft.runtime.result.ResultAccount;
import dev.lockstep.raft.spi.MemoryBudget;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the thread that completes a client's future and runs its dependent stages. It is never a
 * core loop, because the stages may be slow. Failures also avoid the apply thread, where a state
 * machine may be stuck.
 */
public final class Callbacks implements Executor {
    private final Executor completionLoop;
    private final ObjIntConsumer<Runnable> resultBatches;
    private final FailStop failStop;
    private final HostResults results;
    private final CallbackBacklog backlog;
    private final @Nullable ApplicationExecutor application;

    /** The thread that is running a task of the completion loop, if any. */
    private volatile @Nullable Thread completionThread;

    /** Creates a dispatcher for calls that need no outcome if their host fails. */
    public Callbacks(Executor completionLoop, @Nullable ApplicationExecutor application) {
        this(
                completionLoop,
                application,
                new FailStop(),
                new MemoryBudget(MemoryBudget.defaultLimitBytes()));
    }

    /**
     * Creates the dispatcher for one host.
     *
     * @param completionLoop delivers the results that do not come from the local state machine
     * @param application the application's executor, or null to run callbacks on the host's loops
     */
    public Callbacks(
            Executor completionLoop,
            @Nullable ApplicationExecutor application,
            FailStop failStop,
            MemoryBudget budget) {
        this.results = new HostResults(budget);
        this.backlog = new CallbackBacklog(budget);
        this.failStop = failStop;
        this.completionLoop =
                task -> completionLoop.execute(backlog.add(() -> runOnCompletionLoop(task), 0));
        this.resultBatches =
                (task, count) ->
                        completionLoop.execute(
                                backlog.addBatch(() -> runOnCompletionLoop(task), count));
        this.application = application;
    }

    private void runOnCompletionLoop(Runnable task) {
        Thread outer = completionThread;
        completionThread = Thread.currentThread();
        try {
            task.run();
        } finally {
            completionThread = outer;
        }
    }

    public FailStop failStop() {
        return failStop;
    }

    public HostResults results() {
        return results;
    }

    public CallbackBacklog backlog() {
        return backlog;
    }

    public Executor completionLoop() {
        return completionLoop;
    }

    /** Returns the completion loop, for a task that delivers the given number of results. */
    public ObjIntConsumer<Runnable> resultBatches() {
        return resultBatches;
    }

    public boolean inCompletionLoop() {
        return completionThread == Thread.currentThread();
    }

    public boolean hasApplicationExecutor() {
        return application != null;
    }

    public boolean inApplicationExecutor() {
        return application != null && application.isRunningOnCurrentThread();
    }

    /**
     * Dispatches from any thread. Goes through the completion loop, because the application's
     * executor may run the task inline or block.
     */
    @Override
    public void execute(Runnable callback) {
        completionLoop.execute(() -> fromLoop(callback));
    }

    /** Dispatches from an apply thread or the completion loop. */
    public void fromLoop(Runnable callback) {
        fromLoop(callback, 0);
    }

    /** Dispatches a result, which is charged while it waits for the application's executor. */
    public void fromLoop(Runnable callback, long resultBytes) {
        if (application == null) {
            callback.run();
        } else {
            submit(application, callback, resultBytes);
        }
    }

    /** Like {@link #fromLoop}, but calls the application's executor on the completion loop. */
    public void fromKeepAliveLoop(Runnable callback, long resultBytes) {
        Executor target = application;
        if (target == null) {
            callback.run();
        } else {
            submit(
                    task -> completionLoop.execute(() -> target.execute(task)),
                    callback,
                    resultBytes);
        }
    }

    private void submit(Executor executor, Runnable callback, long resultBytes) {
        if (resultBytes <= ResultAccount.SMALL_BYTES) {
            executor.execute(backlog.add(callback, (int) resultBytes));
            return;
        }
        // An executor may run a task and reject it too.
        AtomicLong charged = new AtomicLong(resultBytes);
        results.local().charge(resultBytes);
        executor.execute(
                () -> {
                    results.local().release(charged.getAndSet(0));
                    callback.run();
                });
    }

    /** Returns whether the caller is a callback that the application's executor rejected. */
    public boolean inFallbackLoop() {
        return application != null && application.inLoop();
    }

    /** Closes the fallback loop. Called after the rest of the host has stopped. */
    public void close() {
        if (application != null) {
            application.close();
        }
    }
}
