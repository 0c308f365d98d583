package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.spi.EventSink;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** Holds the events of one command at a time until it ends, so that it can discard them. */
final class HeldEvents implements EventSink {
    private EventSink target = EventSink.DISCARD;

    /** The ID of the thread that runs a command, or 0. */
    private long applying;

    /** Null while it would be empty. */
    private @Nullable Queue<PublishedEvent> held;

    void begin(EventSink target) {
        this.target = target;
        applying = Thread.currentThread().threadId();
    }

    @Override
    public void publish(String topic, Payload data) {
        if (applying != Thread.currentThread().threadId()) {
            target.publish(topic, data); // reports the misuse
            return;
        }
        if (held == null) {
            held = new ArrayDeque<>(2);
        }
        // The command may reuse the array.
        held.add(new PublishedEvent(topic, Payload.wrap(data.toByteArray())));
    }

    void discard() {
        held = null;
    }

    /** Passes the events on, and releases each at once because the target copies it. */
    void end() {
        applying = 0;
        Queue<PublishedEvent> events = held;
        held = null;
        while (events != null && !events.isEmpty()) {
            PublishedEvent event = events.remove();
            target.publish(event.topic(), event.data());
        }
    }
}
