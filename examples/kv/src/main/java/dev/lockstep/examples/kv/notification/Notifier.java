package dev.lockstep.examples.kv.notification;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.EventSink;
import java.util.HashMap;
import java.util.Map;

/**
 * Publishes the events that {@code notify-keyspace-events} selects. The setting is replicated
 * state, because every replica must publish the same events.
 */
public final class Notifier {
    private volatile EventClasses classes = EventClasses.NONE;

    /** The last value that came from a server's startup option. */
    private EventClasses option = EventClasses.NONE;

    private EventSink sink = EventSink.DISCARD;

    /** By event name, so that the events of a mass expiry share their topics. */
    private final Map<String, Topics> topics = new HashMap<>();

    private record Topics(String keyspace, String keyevent) {
        static Topics of(String event) {
            return new Topics(Notification.KEYSPACE + event, Notification.KEYEVENT + event);
        }
    }

    /** Sets the sink of the command that is about to be applied. */
    public void publishTo(EventSink events) {
        sink = events;
    }

    /** Returns whether the setting selects an event and a channel for it. */
    public boolean publishes(String event) {
        return classes.includes(event) && (classes.has('K') || classes.has('E'));
    }

    public void publish(String event, Payload key) {
        if (classes.includes(event)) {
            Topics topic = topics.computeIfAbsent(event, Topics::of);
            if (classes.has('K')) {
                sink.publish(topic.keyspace(), key);
            }
            if (classes.has('E')) {
                sink.publish(topic.keyevent(), key);
            }
        }
    }

    public EventClasses classes() {
        return classes;
    }

    public void set(EventClasses wanted) {
        classes = wanted;
    }

    /** Applies a startup option only if it changed, so that a restart does not undo CONFIG SET. */
    public void setFromOption(EventClasses wanted) {
        if (!wanted.equals(option)) {
            option = wanted;
            classes = wanted;
        }
    }

    /** Returns the state for a snapshot: the option's bits, then the setting's. Initially 0. */
    public long state() {
        return ((long) option.bits() << Integer.SIZE) | classes.bits();
    }

    public void restore(long state) {
        option = new EventClasses((int) (state >>> Integer.SIZE));
        classes = new EventClasses((int) state);
    }
}
