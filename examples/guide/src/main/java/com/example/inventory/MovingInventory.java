package com.example.inventory;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import java.util.Map;

/** The second release of {@link Inventory}, which adds {@link Move} in a rolling deploy. */
final class MovingInventory
        extends JsonStateMachine<
                MovingInventory.State, MovingInventory.Change, MovingInventory.Query, Long> {
    sealed interface Change {}

    record Add(String item, int amount) implements Change {}

    record Clear(String item) implements Change {}

    record Move(String from, String to) implements Change {}

    sealed interface Query {}

    record Count(String item) implements Query {}

    record Version() implements Query {}

    /** The version is zero, and so not stored, until the first move. */
    record State(Map<String, Long> stock, long version) {}

    static final Codecs<Change, Query, Long> CODECS =
            JsonCodecs.of(Change.class, Query.class, Long.class);

    MovingInventory() {
        super(CODECS, State.class, new State(Map.of(), 0));
    }

    static long move(RaftGroup group, Move move) {
        var inventory = group.typed(CODECS);
        if (inventory.read(new Version()).join() < 2 && group.lowestApplicationVersion() < 2) {
            throw new NotDone(NotDone.Reason.REFUSED, "moves need every member on version 2");
        }
        return inventory.propose(move).join();
    }

    @Override
    protected Long apply(Change change, Command entry, EventSink events) {
        Map<String, Long> stock = state().stock();
        if (change instanceof Move move) {
            setState(new State(stock, Math.max(state().version(), 2)));
            long moved = read(new Count(move.from()));
            stock.remove(move.from());
            return stock.merge(move.to(), moved, Long::sum);
        }
        if (change instanceof Add add) {
            long count = read(new Count(add.item())) + add.amount();
            if (count >= 0) {
                stock.put(add.item(), count);
            }
            return count;
        }
        stock.remove(((Clear) change).item());
        return 0L;
    }

    @Override
    protected Long read(Query query) {
        return query instanceof Count count
                ? state().stock().getOrDefault(count.item(), 0L)
                : state().version();
    }
}
