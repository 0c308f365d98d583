package dev.lockstep.raft.benchmarks.replication.adapter;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** An inventory as a JSON state machine. Its query returns a hash of the state. */
final class LockstepOrders
        extends JsonStateMachine<LockstepOrders.Stock, LockstepOrders.Order, String, Long> {
    static final Codecs<Order, String, Long> CODECS =
            JsonCodecs.of(Order.class, String.class, Long.class);

    /** The approximate size of an order's JSON without its note. */
    private static final int FIELD_BYTES = 52;

    private static final List<String> ITEMS =
            IntStream.range(0, 100).mapToObj(i -> "item" + i).toList();

    record Order(long id, String item, int amount, String note) {}

    record Stock(Map<String, Long> items) {}

    LockstepOrders() {
        super(CODECS, Stock.class, new Stock(Map.of()));
    }

    /** Returns an order whose JSON is about as large as a raw command. */
    static Order orderLike(byte[] command) {
        long id = ByteBuffer.wrap(command).getLong();
        String note = "n".repeat(Math.max(0, command.length - FIELD_BYTES));
        return new Order(id, ITEMS.get(Math.floorMod(id, ITEMS.size())), 1, note);
    }

    @Override
    protected Long apply(Order order, Command entry, EventSink events) {
        return state().items().merge(order.item(), (long) order.amount(), Long::sum);
    }

    @Override
    protected Long read(String query) {
        return (long) state().items().hashCode();
    }
}
