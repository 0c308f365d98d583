package dev.lockstep.raft.model;

import java.util.List;

/**
 * All matching events after a requested index, up to and including {@code throughIndex}.
 *
 * @param batches the events in log order; empty if the page only reports progress
 * @param throughIndex the index after which to request the next page, from any replica
 */
public record EventPage(List<EventBatch> batches, long throughIndex) {
    /**
     * In place of an index, requests an empty page whose {@code throughIndex} covers every command
     * that completed before the call. This needs a quorum, like a linearizable read.
     */
    public static final long NOW = -1;

    /** Copies the list. */
    public EventPage {
        batches = List.copyOf(batches);
    }
}
