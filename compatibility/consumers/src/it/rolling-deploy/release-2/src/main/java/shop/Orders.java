package shop;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import java.util.List;
import org.springframework.stereotype.Component;

@Component("orders")
final class Orders extends JsonStateMachine<Orders.State, Orders.Place, Orders.Count, Long> {
    static final Codecs<Place, Count, Long> CODECS =
            JsonCodecs.of(Place.class, Count.class, Long.class);

    record Place(String item) {}

    record Count(String item) {}

    record State(List<Place> orders) {}

    Orders() {
        super(CODECS, State.class, new State(List.of()));
    }

    @Override
    protected Long apply(Place order, Command entry, EventSink events) {
        state().orders().add(order);
        return read(new Count(order.item()));
    }

    @Override
    protected Long read(Count count) {
        return state().orders().stream().filter(order -> order.item().equals(count.item())).count();
    }
}
