package dev.lockstep.compatibility.data;

import dev.lockstep.compatibility.data.Catalog.Color;
import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.jackson.ValueType;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import java.net.URI;
import java.time.Period;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Currency;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A JSON state machine with the types that 0.4 added. */
final class Values extends JsonStateMachine<Values.State, Values.Put, String, String> {
    static final Codecs<Put, String, String> CODECS =
            JsonCodecs.of(
                    Put.class,
                    String.class,
                    String.class,
                    ValueType.of(Period.class, Period::toString, Period::parse));

    record State(Map<String, Stored> items) {}

    /** The set is linked, which its type does not tell, and a restore must keep. */
    record Stored(Optional<Item> item, Set<String> linked) {}

    record Put(String name, Optional<Item> item) {}

    record Item(
            URI uri,
            Currency currency,
            List<ZonedDateTime> times,
            List<ZoneId> zones,
            ZoneOffset offset,
            YearMonth month,
            EnumSet<Color> colors,
            EnumSet<Color> noColors,
            EnumMap<Color, Period> byColor,
            Optional<Period> period,
            Set<Period> periods,
            Map<Currency, YearMonth> byCurrency,
            Map<URI, ZoneId> byUri) {}

    Values() {
        super(CODECS, State.class, new State(Map.of()));
    }

    @Override
    protected String apply(Put put, Command entry, EventSink events) {
        var linked = new LinkedHashSet<>(List.of("z", "a", "m"));
        state().items().put(put.name(), new Stored(put.item(), linked));
        return state().items().keySet().toString();
    }

    @Override
    protected String read(String name) {
        return String.valueOf(state().items().get(name));
    }
}
