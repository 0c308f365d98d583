package dev.lockstep.raft.testkit.contract;

import java.util.concurrent.CompletionService;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Runs tasks on one thread each. The first failure interrupts the others and fails the test. */
final class Concurrently {
    interface Task {
        void run() throws Exception;
    }

    private Concurrently() {}

    static void run(String rule, Task... tasks) throws InterruptedException {
        ExecutorService threads = Executors.newFixedThreadPool(tasks.length);
        CompletionService<Task> finished = new ExecutorCompletionService<>(threads);
        CountDownLatch ready = new CountDownLatch(tasks.length);
        try {
            for (Task task : tasks) {
                Future<Task> unused =
                        finished.submit(
                                () -> {
                                    ready.countDown();
                                    ready.await();
                                    task.run();
                                    return task;
                                });
            }
            for (int i = 0; i < tasks.length; i++) {
                finished.take().get();
            }
        } catch (ExecutionException e) {
            throw e.getCause() instanceof AssertionError failure
                    ? failure
                    : new AssertionError(rule + ": " + e.getCause(), e);
        } finally {
            threads.shutdownNow();
            threads.awaitTermination(10, TimeUnit.SECONDS);
        }
    }
}
