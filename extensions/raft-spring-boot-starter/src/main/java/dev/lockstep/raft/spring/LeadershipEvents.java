package dev.lockstep.raft.spring;

import dev.lockstep.raft.concurrent.PlatformThread;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftListener;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.SmartLifecycle;

/** Publishes leadership events in order on a thread of its own, so that listeners may block. */
final class LeadershipEvents implements SmartLifecycle, RaftListener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LeadershipEvents.class);

    private final RaftHost host;
    private final ApplicationEventPublisher publisher;
    private final ExecutorService thread =
            Executors.newSingleThreadExecutor(
                    task -> PlatformThread.newDaemon("spring-leadership-events", task));
    private final Map<GroupId, Long> ledTerms = new HashMap<>();
    private volatile boolean running;

    LeadershipEvents(RaftHost host, ApplicationEventPublisher publisher) {
        this.host = host;
        this.publisher = publisher;
    }

    /** Spring has registered its listeners by now, and a group reports a current leadership. */
    @Override
    public void start() {
        thread.execute(() -> {}); // the thread inherits the application's context class loader
        running = true;
        host.groups().forEach(group -> group.addListener(this));
    }

    @Override
    public synchronized void leadershipTaken(GroupId group, long term) {
        if (running && ledTerms.putIfAbsent(group, term) == null) {
            publish(new LeadershipTakenEvent(group.name(), term));
        }
    }

    @Override
    public synchronized void leadershipLost(GroupId group, long term) {
        if (ledTerms.remove(group, term)) {
            publish(new LeadershipLostEvent(group.name(), term));
        }
    }

    private void publish(Object event) {
        thread.execute(
                () -> {
                    try {
                        publisher.publishEvent(event);
                    } catch (RuntimeException e) {
                        LOG.error(
                                "A listener failed on {}",
                                LogText.escape(event),
                                LogText.escapeMessages(e));
                    }
                });
    }

    /** Reports the losses now: by the time the host closes, the listeners have been destroyed. */
    @Override
    public void stop() {
        synchronized (this) {
            running = false;
            Map.copyOf(ledTerms).forEach(this::leadershipLost);
        }
        host.groups().forEach(group -> group.removeListener(this));
    }

    @Override
    public void stop(Runnable whenDelivered) {
        stop();
        thread.execute(whenDelivered);
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    @Override
    public synchronized void close() {
        running = false;
        ledTerms.clear();
        thread.shutdownNow();
    }
}
