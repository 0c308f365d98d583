package dev.lockstep.compatibility;

import dev.lockstep.compatibility.Catalog.Color;
import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.jackson.ValueType;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.StateHasher;
import java.net.URI;
import java.time.Period;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Currency;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * A JSON state machine with the types that release 0.4 added. It may use only that release's API.
 *
 * @param <C> the commands that this replica can decode
 */
final class Values<C extends Values.Change>
        extends JsonStateMachine<Values.State, C, Values.Find, Values.Found> {
    static final String GROUP = "values";

    /** A group in which one member can decode only {@link Put}. */
    static final String DEPLOYING_GROUP = "deploying";

    private static final ValueType<Period> PERIOD =
            ValueType.of(Period.class, Period::toString, Period::parse);
    static final Codecs<Change, Find, Found> CODECS = codecs(Change.class);

    record State(Map<String, Stored> items) {}

    /** The set and the map are linked, which their types do not tell, and a restore must keep. */
    record Stored(Item item, Set<String> linked, Map<String, Integer> inserted) {}

    sealed interface Change {}

    record Put(String name, Item item) implements Change {}

    record Remove(String name) implements Change {}

    record Find(String name) {}

    /** The text is the replica's own view. */
    record Found(Optional<Item> item, String text) {}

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

    Values(Class<C> commands) {
        super(codecs(commands), State.class, new State(Map.of()));
    }

    private static <C> Codecs<C, Find, Found> codecs(Class<C> commands) {
        return JsonCodecs.of(commands, Find.class, Found.class, PERIOD);
    }

    @Override
    protected Found apply(C change, Command entry, EventSink events) {
        if (change instanceof Put put) {
            var inserted = new LinkedHashMap<String, Integer>();
            List.of("z", "a", "m").forEach(key -> inserted.put(key, inserted.size()));
            state().items()
                    .put(
                            put.name(),
                            new Stored(
                                    put.item(), new LinkedHashSet<>(inserted.keySet()), inserted));
            return read(new Find(put.name()));
        }
        state().items().remove(((Remove) change).name());
        return new Found(Optional.empty(), "removed");
    }

    /** The empty name finds the scheme and the hash by which replicas compare their states. */
    @Override
    protected Found read(Find find) {
        if (find.name().isEmpty()) {
            StateHasher hasher = Objects.requireNonNull(stateHasher());
            return new Found(
                    Optional.empty(), hasher.scheme() + " " + hasher.capture().getAsLong());
        }
        Stored stored = Objects.requireNonNull(state().items().get(find.name()), find.name());
        return new Found(Optional.of(stored.item()), stored.toString());
    }

    /** Returns what a replica must find after {@link #sample} was put. */
    static Found expected() {
        String text = "Stored[item=" + sample() + ", linked=[z, a, m], inserted={z=0, a=1, m=2}]";
        return new Found(Optional.of(sample()), text);
    }

    /** Returns an item whose sets and maps already have the order in which they are read. */
    static Item sample() {
        ZonedDateTime repeatedHour = ZonedDateTime.parse("2024-10-27T02:30+02:00[Europe/Berlin]");
        URI uri = URI.create("https://user@example.org:8443/a%20b?q=%C3%A9#end");
        return new Item(
                uri,
                Currency.getInstance("JPY"),
                List.of(
                        repeatedHour,
                        repeatedHour.withLaterOffsetAtOverlap(),
                        ZonedDateTime.parse("1969-12-31T23:59:59.000000001Z")),
                List.of(ZoneId.of("Asia/Kathmandu"), ZoneId.of("UTC"), ZoneOffset.UTC),
                ZoneOffset.ofHoursMinutes(-9, -30),
                YearMonth.of(-1, 12),
                EnumSet.of(Color.GREEN, Color.BLUE),
                EnumSet.noneOf(Color.class),
                new EnumMap<>(Map.of(Color.BLUE, Period.ZERO, Color.GREEN, Period.of(1, -2, 3))),
                Optional.of(Period.ZERO),
                new LinkedHashSet<>(List.of(Period.ofDays(10), Period.ofDays(9))),
                Map.of(Currency.getInstance("EUR"), YearMonth.of(2024, 2)),
                Map.of(uri, ZoneId.of("America/St_Johns")));
    }
}
