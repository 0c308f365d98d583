package com.example.inventory;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import java.util.Map;

final class Inventory
        extends JsonStateMachine<Inventory.State, Inventory.Change, Inventory.Count, Long> {
    sealed interface Change {}

    record Add(String item, int amount) implements Change {}

    record Clear(String item) implements Change {}

    record Count(String item) {}

    record State(Map<String, Long> stock) {}

    static final Codecs<Change, Count, Long> CODECS =
            JsonCodecs.of(Change.class, Count.class, Long.class);

    Inventory() {
        super(CODECS, State.class, new State(Map.of()));
    }

    @Override
    protected Long apply(Change change, Command entry, EventSink events) {
        if (change instanceof Add add) {
            long count = read(new Count(add.item())) + add.amount();
            if (count >= 0) {
                state().stock().put(add.item(), count);
            }
            return count; // negative means out of stock; an exception would stop every replica
        }
        state().stock().remove(((Clear) change).item());
        return 0L;
    }

    @Override
    protected Long read(Count count) {
        return state().stock().getOrDefault(count.item(), 0L);
    }
}
