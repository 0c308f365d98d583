package dev.lockstep.raft.spring;

import dev.lockstep.raft.concurrent.PlatformThread;
import dev.lockstep.raft.node.RaftHost;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ApplicationListener;

/**
 * Fails the application's liveness probe after a JVM error has stopped the host, because only a
 * restart clears that fault. Starts when the application is ready: before that, Spring Boot would
 * overwrite the state. Polls, because groups come and go, and a host with a full heap may fail to
 * call its listeners.
 */
final class LivenessReporter implements ApplicationListener<ApplicationReadyEvent>, AutoCloseable {
    /** The shortest period of a Kubernetes probe. */
    private static final long POLL_MILLIS = 1000;

    private final Thread thread = PlatformThread.newDaemon("spring-lockstep-liveness", this::watch);
    private final RaftHost host;
    private final ApplicationEventPublisher publisher;

    LivenessReporter(RaftHost host, ApplicationEventPublisher publisher) {
        this.host = host;
        this.publisher = publisher;
    }

    @Override
    public synchronized void onApplicationEvent(ApplicationReadyEvent event) {
        if (thread.getState() == Thread.State.NEW) {
            thread.start();
        }
    }

    private void watch() {
        try {
            while (!report()) {
                Thread.sleep(POLL_MILLIS);
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean report() {
        try {
            boolean broken = host.failure().isPresent();
            if (broken) {
                AvailabilityChangeEvent.publish(publisher, host, LivenessState.BROKEN);
            }
            return broken;
        } catch (OutOfMemoryError retriedAtNextPoll) {
            return false;
        }
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
