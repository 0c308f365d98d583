package dev.lockstep.compatibility.data;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A JSON state machine whose results have zeros, empty collections and nulls. */
final class Totals extends JsonStateMachine<Totals.State, Totals.Add, String, Totals.Total> {
    static final Codecs<Add, String, Total> CODECS =
            JsonCodecs.of(Add.class, String.class, Total.class);

    record State(Map<String, Long> amounts, List<String> names) {}

    record Add(String name, long amount) {}

    /** For an amount of 0, every component is zero, false, empty or null. */
    record Total(
            long amount,
            double half,
            boolean positive,
            String text,
            @Nullable String sign,
            Optional<Long> negated,
            List<String> names,
            Map<String, Long> byName,
            Digits digits) {}

    record Digits(int last, List<Long> higher) {}

    private final long error;

    /** A faulty release adds 1 too much, which changes only one component of the state. */
    Totals(boolean isFaulty) {
        super(CODECS, State.class, new State(Map.of(), List.of()));
        error = isFaulty ? 1 : 0;
    }

    @Override
    protected Total apply(Add add, Command entry, EventSink events) {
        state().amounts().merge(add.name(), add.amount() + error, Long::sum);
        state().names().add(add.name());
        return read(add.name());
    }

    @Override
    protected Total read(String name) {
        long amount = state().amounts().getOrDefault(name, 0L);
        boolean isZero = amount == 0;
        return new Total(
                amount,
                amount / 2.0,
                amount > 0,
                isZero ? "" : name,
                isZero ? null : "+",
                isZero ? Optional.empty() : Optional.of(-amount),
                isZero ? List.of() : List.copyOf(state().names()),
                isZero ? Map.of() : Map.of(name, amount),
                new Digits((int) (amount % 10), isZero ? List.of() : List.of(amount / 10)));
    }
}
