package dev.lockstep.raft.runtime.subscription;

import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.StateMachine;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Holds commands' events until their effects are visible to queries. Confined to the apply queue.
 */
public final class EventCollector implements EventSink {
    private final List<PublishedEvent> current = new ArrayList<>();
    private final List<EventBatch> finished = new ArrayList<>();
    private @Nullable Thread applying;
    private volatile boolean hasPublished;

    /** Runs a command, and keeps its events unless it throws. */
    public Payload apply(StateMachine machine, Command command) {
        applying = Thread.currentThread();
        try {
            Payload result = machine.apply(command, this);
            if (!current.isEmpty()) {
                finished.add(new EventBatch(command.position().index(), current));
            }
            return result;
        } finally {
            applying = null;
            current.clear();
        }
    }

    @Override
    public void publish(String topic, Payload data) {
        if (applying != Thread.currentThread()) {
            throw new IllegalStateException(
                    "the event for topic "
                            + topic
                            + " was not published: use an EventSink only during apply, on its thread");
        }
        // A slice would keep a larger array reachable than the buffer accounts for.
        current.add(new PublishedEvent(topic, Payload.wrap(data.toByteArray())));
    }

    /** Returns whether any event has reached the feed. Thread-safe. */
    public boolean hasPublished() {
        return hasPublished;
    }

    /** Makes the collected events available to subscribers. */
    public void flushTo(EventFeed feed) {
        if (!finished.isEmpty()) {
            hasPublished = true;
            finished.forEach(feed::publish);
            finished.clear();
        }
    }
}
