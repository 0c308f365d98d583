package dev.lockstep.raft.spring;

import dev.lockstep.raft.concurrent.PlatformThread;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.model.NotDone;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.Ordered;

/**
 * Aborts waits that would hold up a shutdown without a quorum. Spring waits for running jobs and
 * requests before it closes {@link Coordination}, and a call such as {@code lock()} outlasts any
 * outage.
 *
 * <p>Closing {@code Coordination} early would end those calls too, but could release a lock under
 * which another job still works.
 */
final class ShutdownWatchdog
        implements ApplicationListener<ContextClosedEvent>, Ordered, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ShutdownWatchdog.class);
    private static final long PAUSE_MILLIS = 250;

    /** Long enough for an election with the default timeout. */
    private static final long OUTAGE_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final ApplicationContext context;
    private final Coordination coordination;
    private final Thread thread = PlatformThread.newDaemon("spring-shutdown-watchdog", this::watch);

    ShutdownWatchdog(ApplicationContext context, Coordination coordination) {
        this.context = context;
        this.coordination = coordination;
    }

    /** First, because another listener may wait for a job. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
        // The events of child contexts arrive here too.
        if (context.equals(event.getApplicationContext())
                && thread.getState() == Thread.State.NEW) {
            thread.start();
        }
    }

    private void watch() {
        long answeredNanos = System.nanoTime();
        try {
            while (true) {
                Thread.sleep(PAUSE_MILLIS);
                if (groupAnswers()) {
                    answeredNanos = System.nanoTime();
                }
                if (System.nanoTime() - answeredNanos >= OUTAGE_NANOS) {
                    abort();
                }
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean groupAnswers() throws InterruptedException {
        Future<?> read = QuorumProbe.send(coordination);
        try {
            read.get(OUTAGE_NANOS, TimeUnit.NANOSECONDS);
            return true;
        } catch (ExecutionException e) {
            // A client that may not read has still reached the cluster.
            return e.getCause() instanceof NotDone notDone
                    && notDone.reason() == NotDone.Reason.REFUSED;
        } catch (TimeoutException e) {
            return false;
        } finally {
            read.cancel(false);
        }
    }

    private void abort() {
        int aborted = coordination.abortWaits(Duration.ofMillis(PAUSE_MILLIS));
        if (aborted > 0) {
            LOG.warn(
                    "Aborted {} blocked calls to let the application stop: the cluster does not answer",
                    aborted);
        }
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
