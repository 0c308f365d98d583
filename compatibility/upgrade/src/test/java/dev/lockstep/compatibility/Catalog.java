package dev.lockstep.compatibility;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeName;
import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/** A JSON state machine whose commands, results and state hold many kinds of types. */
final class Catalog
        extends JsonStateMachine<Catalog.State, Catalog.Change, Catalog.Find, Catalog.Found> {
    static final String GROUP = "catalog";
    static final Codecs<Change, Find, Found> CODECS =
            JsonCodecs.of(Change.class, Find.class, Found.class);

    /** Any annotation of this name counts, and the release's class path lacks JSpecify. */
    @Retention(RetentionPolicy.RUNTIME)
    @interface Nullable {}

    record State(
            long changes,
            Map<String, Item> items,
            Set<String> names,
            LinkedHashMap<String, Long> arrivals) {}

    sealed interface Change {}

    record Put(String name, Item item) implements Change {}

    /** Responds with this many characters, to fill a session. */
    @JsonTypeName("pad")
    record Pad(@JsonProperty("n") int length) implements Change {}

    record Find(String name) {}

    /** The text is the replica's own view, which shows the order of its collections. */
    record Found(Optional<Item> item, String text) {}

    record Item(Numbers extremes, Numbers zeros, Texts texts, Times times, Containers containers) {}

    record Numbers(
            boolean flag,
            byte tiny,
            short small,
            int medium,
            long large,
            float single,
            double precise,
            char letter,
            List<Double> special,
            Long boxed,
            BigInteger integer,
            BigDecimal decimal) {}

    record Texts(
            String escaped,
            String empty,
            Bytes bytes,
            UUID id,
            Optional<String> present,
            Optional<Integer> zero,
            Optional<String> absent,
            @Nullable String missing,
            @Nullable List<String> none) {}

    @SuppressWarnings("ArrayRecordComponent") // the stored form of an array is under test
    record Bytes(byte[] value) {
        @Override
        public String toString() {
            return Arrays.toString(value);
        }
    }

    record Times(
            Instant instant,
            Duration duration,
            LocalDate date,
            LocalTime time,
            LocalDateTime local,
            OffsetDateTime offset) {}

    record Containers(
            List<Shape> shapes,
            Queue<String> queue,
            Deque<Integer> deque,
            Set<Color> colors,
            Set<Point> points,
            SortedSet<String> sorted,
            NavigableSet<Long> navigable,
            TreeSet<BigDecimal> tree,
            LinkedHashSet<String> linked,
            Map<String, List<List<Long>>> nested,
            Map<Point, Color> byRecord,
            SortedMap<Integer, String> byNumber,
            NavigableMap<LocalDate, Set<UUID>> byDate,
            TreeMap<Color, Shape> byConstant,
            LinkedHashMap<String, Boolean> inserted,
            List<String> empty) {}

    enum Color {
        RED,
        @JsonProperty("verde")
        GREEN,
        BLUE
    }

    sealed interface Shape {}

    sealed interface Flat extends Shape {}

    record Point(int x, int y) implements Flat {}

    record Group(List<Shape> members) implements Shape {}

    record Blank() implements Shape {}

    enum Marker implements Flat {
        ORIGIN
    }

    Catalog() {
        super(CODECS, State.class, new State(0, Map.of(), Set.of(), new LinkedHashMap<>()));
    }

    @Override
    protected Found apply(Change change, Command entry, EventSink events) {
        if (change instanceof Put put) {
            State state = state();
            state.items().put(put.name(), put.item());
            state.names().add(put.name());
            state.arrivals().put(put.name(), state.changes());
            setState(
                    new State(state.changes() + 1, state.items(), state.names(), state.arrivals()));
            return new Found(Optional.of(put.item()), "change " + state.changes());
        }
        return new Found(Optional.empty(), "x".repeat(((Pad) change).length()));
    }

    /** The empty name finds the names, in the order of each collection of the state. */
    @Override
    protected Found read(Find find) {
        State state = state();
        Optional<Item> item = Optional.ofNullable(state.items().get(find.name()));
        String names = state.items().keySet() + " " + state.names() + " " + state.arrivals();
        return new Found(item, item.map(Item::toString).orElse(state.changes() + " " + names));
    }

    /** Returns an item whose sets and maps already have the order in which they are read. */
    static Item sample() {
        var inserted = new LinkedHashMap<String, Boolean>();
        inserted.put("z", false);
        inserted.put("a", true);
        UUID id = new UUID(-1, 7);
        LocalDate date = LocalDate.of(2024, 2, 29);
        return new Item(
                new Numbers(
                        true,
                        Byte.MIN_VALUE,
                        Short.MAX_VALUE,
                        Integer.MIN_VALUE,
                        Long.MAX_VALUE,
                        0.1f,
                        -0.0,
                        '"',
                        List.of(Double.NaN, Double.NEGATIVE_INFINITY, Double.MIN_VALUE, 1e21, 0.1),
                        Long.MIN_VALUE,
                        BigInteger.TEN.pow(40).negate(),
                        new BigDecimal("1.500")),
                new Numbers(
                        false,
                        (byte) 0,
                        (short) 0,
                        0,
                        0,
                        0,
                        0,
                        '\0',
                        List.of(),
                        0L,
                        BigInteger.ZERO,
                        new BigDecimal("0E+3")),
                new Texts(
                        "\"\\/\n\t\0 \u00e9\u2028\ud83d\ude00",
                        "",
                        new Bytes(new byte[] {0, -1, 127, -5}),
                        id,
                        Optional.of(""),
                        Optional.of(0),
                        Optional.empty(),
                        null,
                        null),
                new Times(
                        Instant.ofEpochSecond(-1, 1),
                        Duration.ofSeconds(-90, 5),
                        date,
                        LocalTime.MIDNIGHT,
                        date.atTime(LocalTime.MAX),
                        OffsetDateTime.parse("2024-02-29T12:00+05:45")),
                new Containers(
                        List.of(
                                new Blank(),
                                Marker.ORIGIN,
                                new Group(List.of(new Group(List.of()), new Point(0, -1)))),
                        new ArrayDeque<>(List.of("b", "a", "b")),
                        new ArrayDeque<>(List.of(3, 0, 2)),
                        new LinkedHashSet<>(List.of(Color.RED, Color.GREEN, Color.BLUE)),
                        new LinkedHashSet<>(List.of(new Point(2, 5), new Point(10, 0))),
                        new TreeSet<>(List.of("b", "B", "")),
                        new TreeSet<>(List.of(10L, 9L, -1L)),
                        new TreeSet<>(List.of(new BigDecimal("2.50"), BigDecimal.TEN)),
                        new LinkedHashSet<>(List.of("z", "a", "m")),
                        new TreeMap<>(Map.of("", List.of(), "k", List.of(List.of(), List.of(0L)))),
                        Map.of(new Point(1, 2), Color.GREEN),
                        new TreeMap<>(Map.of(10, "ten", 9, "nine")),
                        new TreeMap<>(Map.of(date, Set.of(id))),
                        new TreeMap<>(Map.of(Color.BLUE, new Blank(), Color.GREEN, Marker.ORIGIN)),
                        inserted,
                        List.of()));
    }
}
