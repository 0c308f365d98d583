package dev.lockstep.raft.concurrent;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedTransferQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps virtual threads away from the locks of the library's threads.
 *
 * <p>A released lock wakes only its first waiter. If that is a virtual thread, the other waiters
 * wait until it is scheduled, which takes many seconds in a busy application. A virtual thread must
 * therefore never queue for a monitor or lock that an event loop takes. Frequent calls use no such
 * lock, and the others run through this class. Their tasks are short, and run no application code.
 */
public final class PlatformThread {
    private static final long START_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long START_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final Executor DELEGATE =
            new ThreadPoolExecutor(
                    0,
                    1,
                    2,
                    TimeUnit.SECONDS,
                    new LinkedTransferQueue<>(),
                    task -> newPersistentDaemon("lockstep-delegate", task));

    private PlatformThread() {}

    /**
     * Creates a daemon that has the caller's context class loader but none of its thread locals.
     */
    public static Thread newDaemon(String name, Runnable task) {
        return asDaemon(new Thread(null, task, name, 0, false));
    }

    /**
     * Creates a daemon like {@link #newDaemon}, for work that can be neither refused nor done by
     * the caller. At the process's limit of threads, its {@code start} keeps trying for 10 s.
     */
    public static Thread newPersistentDaemon(String name, Runnable task) {
        return asDaemon(
                new Thread(null, task, name, 0, false) {
                    @Override
                    public void start() {
                        retry(super::start);
                    }
                });
    }

    static void retry(Runnable start) {
        long startNanos = System.nanoTime();
        while (true) {
            try {
                start.run();
                return;
            } catch (OutOfMemoryError atThreadLimit) {
                if (System.nanoTime() - startNanos > START_TIMEOUT_NANOS) {
                    throw atThreadLimit;
                }
                LockSupport.parkNanos(START_PAUSE_NANOS);
            }
        }
    }

    private static Thread asDaemon(Thread thread) {
        thread.setContextClassLoader(Thread.currentThread().getContextClassLoader());
        thread.setDaemon(true);
        return thread;
    }

    /** Returns whether the caller is not a virtual thread. */
    public static boolean isCurrent() {
        return !Thread.currentThread().isVirtual();
    }

    /** Runs a task at once, or soon if the caller is a virtual thread. */
    public static void run(Runnable task) {
        if (isCurrent()) {
            task.run();
        } else {
            DELEGATE.execute(task);
        }
    }

    /** Runs a task, and waits for it if the caller is a virtual thread. */
    public static void await(Runnable task) {
        boolean unused =
                call(
                        () -> {
                            task.run();
                            return true;
                        });
    }

    /** Like {@link #await}, for a task with a result. */
    public static <T extends @Nullable Object> T call(Supplier<T> task) {
        if (isCurrent()) {
            return task.get();
        }
        try {
            return CompletableFuture.supplyAsync(task, DELEGATE).join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }
}
