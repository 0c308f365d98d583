package com.example.inventory;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import java.util.Map;

/** The stock of one region, which can start from the data of an earlier system. */
final class Stock extends JsonStateMachine<Stock.State, Stock.Add, String, Long> {
    record State(Map<String, Long> byItem) {}

    record Add(String item, long amount) {}

    static final Codecs<Add, String, Long> CODECS =
            JsonCodecs.of(Add.class, String.class, Long.class);

    Stock() {
        super(CODECS, State.class, new State(Map.of()));
    }

    /** Call it only before the group is opened. */
    void load(Map<String, Long> oldStock) {
        state().byItem().putAll(oldStock);
    }

    @Override
    protected Long apply(Add add, Command entry, EventSink events) {
        return state().byItem().merge(add.item(), add.amount(), Long::sum);
    }

    @Override
    protected Long read(String item) {
        return state().byItem().getOrDefault(item, 0L);
    }
}
