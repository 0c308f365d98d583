package dev.lockstep.raft.runtime;

import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Where clients' futures end, and so where what depends on them runs: never in the host's loop,
 * since that may take its time; and a failed one never in the apply loop, since a state machine may
 * be stuck there.
 */
final class Callbacks implements Executor {
    private final Executor endLoop;
    private final @Nullable UsersExecutor users;

    /** The thread that is running a task of the end loop, if any. */
    private volatile @Nullable Thread endThread;

    /**
     * @param endLoop delivers the results that do not come from the local state machine
     * @param users the application's executor, or null to run callbacks on the host's loops
     */
    Callbacks(Executor endLoop, @Nullable UsersExecutor users) {
        this.endLoop = task -> endLoop.execute(() -> runOnEndLoop(task));
        this.users = users;
    }

    private void runOnEndLoop(Runnable task) {
        Thread outer = endThread;
        endThread = Thread.currentThread();
        try {
            task.run();
        } finally {
            endThread = outer;
        }
    }

    Executor endLoop() {
        return endLoop;
    }

    boolean inEndLoop() {
        return endThread == Thread.currentThread();
    }

    boolean inUsersExecutor() {
        return users != null && users.isRunningOnCurrentThread();
    }

    /** For any thread: the user's executor may run in the caller, or have it wait. */
    @Override
    public void execute(Runnable telling) {
        endLoop.execute(() -> fromLoop(telling));
    }

    /** For the apply loop and the end loop. */
    void fromLoop(Runnable telling) {
        if (users == null) {
            telling.run();
        } else {
            users.execute(telling);
        }
    }

    /** Whether the caller is one that the user's executor refused. */
    boolean inLoop() {
        return users != null && users.inLoop();
    }

    /** Once nothing else of the host runs. */
    void close() {
        if (users != null) {
            users.close();
        }
    }
}
