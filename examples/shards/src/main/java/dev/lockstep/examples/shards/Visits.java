package dev.lockstep.examples.shards;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import java.util.Map;

/** One shard's state machine. A command counts a visit of a page, and a query returns the count. */
final class Visits extends JsonStateMachine<Visits.State, String, String, Long> {
    record State(Map<String, Long> byPage) {}

    static final Codecs<String, String, Long> CODECS =
            JsonCodecs.of(String.class, String.class, Long.class);

    Visits() {
        super(CODECS, State.class, new State(Map.of()));
    }

    @Override
    protected Long apply(String page, Command entry, EventSink events) {
        return state().byPage().merge(page, 1L, Long::sum);
    }

    @Override
    protected Long read(String page) {
        return state().byPage().getOrDefault(page, 0L);
    }
}
