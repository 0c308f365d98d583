package dev.lockstep.raft.spring;

import dev.lockstep.raft.concurrent.PlatformThread;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.core.env.Environment;

/**
 * Keeps the JVM running while the application has {@link StandingWork}. A member's transport keeps
 * it running anyway, but a remote client and a single node have only daemon threads.
 *
 * <p>Any thread may start such work and then end, so this class's thread stays until all other
 * non-daemon threads have ended, and only then looks for work.
 */
final class KeepAlive implements ApplicationListener<ApplicationReadyEvent>, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KeepAlive.class);
    private static final String PROPERTY = "spring.main.keep-alive";
    private static final String THREAD = "spring-lockstep-keep-alive";

    /** Two polls in a row must find nothing, so a callback has this long to replace its watch. */
    private static final long POLL_MILLIS = 500;

    private final CountDownLatch closed = new CountDownLatch(1);
    private final @Nullable Boolean configured;
    private final Supplier<Optional<String>> work;
    private final long pollMillis;
    private volatile @Nullable Thread thread;
    private @Nullable FailureWatch main;

    KeepAlive(Environment environment, Supplier<Optional<String>> work) {
        this(environment, work, POLL_MILLIS);
    }

    KeepAlive(Environment environment, Supplier<Optional<String>> work, long pollMillis) {
        configured = environment.getProperty(PROPERTY, Boolean.class);
        this.work = work;
        this.pollMillis = pollMillis;
    }

    /** Runs on the thread that has started the application. */
    @Override
    public synchronized void onApplicationEvent(ApplicationReadyEvent event) {
        if (thread != null || Boolean.FALSE.equals(configured)) {
            return;
        }
        FailureWatch watch = new FailureWatch(Thread.currentThread());
        Thread.currentThread().setUncaughtExceptionHandler(watch);
        main = watch;
        Thread started = PlatformThread.newDaemon(THREAD, () -> hold(watch));
        started.setDaemon(false);
        started.start();
        thread = started;
    }

    private void hold(FailureWatch watch) {
        try {
            if (configured == null) {
                holdForWork(watch);
            } else {
                closed.await();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            if (closed.getCount() > 0) { // a context that is closing refuses to return beans
                throw e;
            }
        }
    }

    private void holdForWork(FailureWatch watch) throws InterruptedException {
        boolean wasIdle = false;
        boolean reported = false;
        while (!closed.await(pollMillis, TimeUnit.MILLISECONDS)) {
            if (applicationHasThreads()) {
                wasIdle = false;
                continue;
            }
            String found = watch.failed ? null : work.get().orElse(null);
            if (found == null && wasIdle) {
                LOG.warn(
                        "Letting the JVM exit: {}. To run until the context closes, set"
                                + " {}=true. To exit without this warning, set it to false",
                        watch.failed
                                ? "the thread that started the application has failed"
                                : "main has returned, and there is no standing work such"
                                        + " as a candidate, a watch or a client port",
                        PROPERTY);
                return;
            }
            if (found != null && !reported) {
                reported = true;
                LOG.warn(
                        "Keeping the JVM running after main, because the application"
                                + " has {}. To exit, set {}=false. To run without this"
                                + " warning, set it to true",
                        found,
                        PROPERTY);
            }
            wasIdle = found == null;
        }
    }

    /**
     * Looks only in the application's thread group: a launcher such as Maven's exec:java waits for
     * that group from outside, as {@code DestroyJavaVM} does from inside.
     */
    private static boolean applicationHasThreads() {
        ThreadGroup group = Thread.currentThread().getThreadGroup();
        Thread[] threads = new Thread[2 * group.activeCount()];
        int count = group.enumerate(threads);
        return count == threads.length
                || Arrays.stream(threads, 0, count)
                        .filter(each -> !each.isDaemon())
                        .map(Thread::getName)
                        .anyMatch(
                                name -> !name.equals(THREAD) && !name.startsWith("DestroyJavaVM"));
    }

    boolean holdsJvm() {
        Thread started = thread;
        return started != null && started.isAlive() && !started.isDaemon();
    }

    @Override
    public synchronized void close() {
        closed.countDown();
        if (main != null) {
            main.remove();
        }
    }

    /** Notes that a thread has ended with an exception, and leaves the handling as it was. */
    private static final class FailureWatch implements Thread.UncaughtExceptionHandler {
        private final Thread watched;
        private final Thread.UncaughtExceptionHandler previous;
        private volatile boolean failed;

        FailureWatch(Thread watched) {
            this.watched = watched;
            previous = watched.getUncaughtExceptionHandler();
        }

        @Override
        public void uncaughtException(Thread thread, Throwable failure) {
            failed = true;
            previous.uncaughtException(thread, failure);
        }

        void remove() {
            if (equals(watched.getUncaughtExceptionHandler())) {
                watched.setUncaughtExceptionHandler(previous);
            }
        }
    }
}
