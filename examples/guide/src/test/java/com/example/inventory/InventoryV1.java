package com.example.inventory;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import java.util.Map;

/** The release before {@link Inventory}, which had no reservations. */
final class InventoryV1
        extends JsonStateMachine<
                InventoryV1.State, InventoryV1.Change, InventoryV1.Count, InventoryV1.Result> {
    sealed interface Change {}

    record Add(String item, int amount) implements Change {}

    record Count(String item) {}

    sealed interface Result {}

    record Available(long count) implements Result {}

    enum Rejected implements Result {
        OUT_OF_STOCK
    }

    record State(Map<String, Long> stock) {}

    InventoryV1() {
        super(
                JsonCodecs.of(Change.class, Count.class, Result.class),
                State.class,
                new State(Map.of()));
    }

    @Override
    protected Result apply(Change change, Command entry, EventSink events) {
        Add add = (Add) change;
        long count = state().stock().getOrDefault(add.item(), 0L) + add.amount();
        if (count < 0) {
            return Rejected.OUT_OF_STOCK;
        }
        state().stock().put(add.item(), count);
        return new Available(count);
    }

    @Override
    protected Result read(Count count) {
        return new Available(state().stock().getOrDefault(count.item(), 0L));
    }
}
