package dev.lockstep.raft.model;

import java.util.Objects;

/**
 * An event that a state machine has published.
 *
 * @param topic the name that subscribers match by prefix
 * @param data the event's content
 */
public record PublishedEvent(String topic, Payload data) {
    /** Refuses null components. */
    public PublishedEvent {
        Objects.requireNonNull(topic, "topic");
        Objects.requireNonNull(data, "data");
    }
}
