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

    /** Makes this a faulty build, in which an old command fills a new component. */
    private static final boolean DATES_DELIVERIES = System.getenv("SHOP_FAULTY") != null;

    sealed interface Change {}

    record Add(String item, long amount) implements Change {}

    record Take(String item, long amount) implements Change {}

    record Count(String item) {}

    /** The first release does not know {@code change}. */
    record Level(long count, long change) {}

    /** The first release does not know {@code atMillis}. */
    record Delivery(String item, long atMillis) {}

    record State(Map<String, Long> items, List<Delivery> deliveries) {}

    Stock() {
        super(CODECS, State.class, new State(Map.of(), List.of()));
    }

    @Override
    protected Level apply(Change change, Command entry, EventSink events) {
        return switch (change) {
            case Take(String item, long amount) -> change(item, -amount);
            case Add(String item, long amount) -> {
                long atMillis = DATES_DELIVERIES ? entry.timestampMillis() : 0;
                state().deliveries().add(new Delivery(item, atMillis));
                yield change(item, amount);
            }
        };
    }

    private Level change(String item, long amount) {
        return new Level(state().items().merge(item, amount, Long::sum), amount);
    }

    @Override
    protected Level read(Count count) {
        return new Level(state().items().getOrDefault(count.item(), 0L), 0);
    }
}
