package shop;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import java.util.Map;
import org.springframework.stereotype.Component;

@Component("stock")
final class Stock extends JsonStateMachine<Stock.State, Stock.Change, Stock.Count, Long> {
    static final Codecs<Change, Count, Long> CODECS =
            JsonCodecs.of(Change.class, Count.class, Long.class);

    sealed interface Change {}

    record Add(String item, long amount) implements Change {}

    record Take(String item, long amount) implements Change {}

    record Count(String item) {}

    record State(Map<String, Long> items) {}

    Stock() {
        super(CODECS, State.class, new State(Map.of()));
    }

    @Override
    protected Long apply(Change change, Command entry, EventSink events) {
        if (change instanceof Take take) {
            return state().items().merge(take.item(), -take.amount(), Long::sum);
        }
        Add add = (Add) change;
        return state().items().merge(add.item(), add.amount(), Long::sum);
    }

    @Override
    protected Long read(Count count) {
        return state().items().getOrDefault(count.item(), 0L);
    }
}
