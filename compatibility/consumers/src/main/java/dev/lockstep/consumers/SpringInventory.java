package dev.lockstep.consumers;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import java.util.Map;

/** A state machine on raft-jackson, which runs on the Jackson that Spring Boot has chosen. */
final class SpringInventory
        extends JsonStateMachine<SpringInventory.State, SpringInventory.Change, String, Long> {
    static final Codecs<Change, String, Long> CODECS =
            JsonCodecs.of(Change.class, String.class, Long.class);

    sealed interface Change {}

    record Add(String item, int amount) implements Change {}

    record State(Map<String, Long> stock) {}

    SpringInventory() {
        super(CODECS, State.class, new State(Map.of()));
    }

    @Override
    protected Long apply(Change change, Command entry, EventSink events) {
        return switch (change) {
            case Add(String item, int amount) ->
                    state().stock().merge(item, (long) amount, Long::sum);
        };
    }

    @Override
    protected Long read(String item) {
        return state().stock().getOrDefault(item, 0L);
    }
}
