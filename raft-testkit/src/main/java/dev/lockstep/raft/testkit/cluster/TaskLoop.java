package dev.lockstep.raft.testkit.cluster;

import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Runs a test's tasks on its own thread. They run between the cluster's events and not inside its
 * callbacks, so they may wait for the cluster.
 */
final class TaskLoop implements Executor {
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private volatile CompletableFuture<Boolean> wakeUp = new CompletableFuture<>();

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        wakeUp.complete(true);
    }

    /**
     * Runs tasks until the result is complete and none is left.
     *
     * @param idle waits for a future, which completes when there is more to do
     */
    void runUntil(CompletableFuture<?> result, Consumer<CompletableFuture<?>> idle) {
        var unused = result.whenComplete((value, failure) -> wakeUp.complete(true));
        while (true) {
            wakeUp = new CompletableFuture<>(); // first, so that no later task is missed
            Runnable task = tasks.poll();
            if (task != null) {
                task.run();
            } else if (result.isDone()) {
                return;
            } else {
                idle.accept(wakeUp);
            }
        }
    }
}
