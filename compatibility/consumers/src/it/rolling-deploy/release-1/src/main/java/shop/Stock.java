package shop;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import java.util.List;
import java.util.Map;
import org.springframework.stereotype.Component;

@Component("stock")
final class Stock extends JsonStateMachine<Stock.State, Stock.Change, Stock.Count, Stock.Level> {
    static final Codecs<Change, Count, Level> CODECS =
            JsonCodecs.of(Change.class, Count.class, Level.class);

    sealed interface Change {}

    record Add(String item, long amount) implements Change {}

    record Count(String item) {}

    record Level(long count) {}

    record Delivery(String item) {}

    record State(Map<String, Long> items, List<Delivery> deliveries) {}

    Stock() {
        super(CODECS, State.class, new State(Map.of(), List.of()));
    }

    @Override
    protected Level apply(Change change, Command entry, EventSink events) {
        return switch (change) {
            case Add(String item, long amount) -> {
                state().deliveries().add(new Delivery(item));
                yield new Level(state().items().merge(item, amount, Long::sum));
            }
        };
    }

    @Override
    protected Level read(Count count) {
        return new Level(state().items().getOrDefault(count.item(), 0L));
    }
}
