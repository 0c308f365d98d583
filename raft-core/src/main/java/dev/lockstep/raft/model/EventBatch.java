package dev.lockstep.raft.model;

import java.util.List;

/**
 * The events of one command that match a subscriber's prefix. They are always delivered together.
 *
 * @param index the command's log index
 * @param events the events in the order of publication
 */
public record EventBatch(long index, List<PublishedEvent> events) {
    /** Copies the list. */
    public EventBatch {
        events = List.copyOf(events);
    }
}
