package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.Payload;

/**
 * Receives the events of one command. Valid only during the call of {@code apply}, on its thread.
 */
@FunctionalInterface
public interface EventSink {
    /** A sink that drops all events. */
    EventSink DISCARD = (topic, data) -> {};

    /**
     * Publishes an event once the command has been applied. Never waits for subscribers. Every
     * replica must publish the same events in the same order.
     *
     * @param topic the name that subscribers match by prefix
     * @param data the event's content
     */
    void publish(String topic, Payload data);
}
