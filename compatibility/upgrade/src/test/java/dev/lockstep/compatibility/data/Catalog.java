package dev.lockstep.compatibility.data;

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

/** A JSON state machine whose commands and state hold every kind of type that 0.3 supports. */
final class Catalog extends JsonStateMachine<Catalog.State, Catalog.Change, String, String> {
    static final Codecs<Change, String, String> CODECS =
            JsonCodecs.of(Change.class, String.class, String.class);

    /** Any annotation of this name counts. */
    @Retention(RetentionPolicy.RUNTIME)
    @interface Nullable {}

    record State(
            Map<String, Item> items,
            Set<String> names,
            LinkedHashMap<String, Integer> arrivals,
            Map<Label, Integer> tags) {}

    record Label(Tag tag) {}

    /** Release 0.3 stored keys that differ in their components, even if they are equal. */
    record Tag(String text) {
        @Override
        public boolean equals(Object other) {
            return other instanceof Tag tag && text.length() == tag.text.length();
        }

        @Override
        public int hashCode() {
            return text.length();
        }
    }

    sealed interface Change {}

    record Put(String name, Item item) implements Change {}

    @JsonTypeName("tag")
    record AddTag(@JsonProperty("t") String text) implements Change {}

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
        super(CODECS, State.class, new State(Map.of(), Set.of(), new LinkedHashMap<>(), Map.of()));
    }

    @Override
    protected String apply(Change change, Command entry, EventSink events) {
        if (change instanceof Put put) {
            state().items().put(put.name(), put.item());
            state().names().add(put.name());
            state().arrivals().put(put.name(), state().arrivals().size());
        } else {
            state().tags().put(new Label(new Tag(((AddTag) change).text())), state().tags().size());
        }
        return read("");
    }

    /** Describes an item, or for the empty name each collection of the state, in its order. */
    @Override
    protected String read(String name) {
        State state = state();
        return name.isEmpty()
                ? List.of(state.items().keySet(), state.names(), state.arrivals(), state.tags())
                        .toString()
                : String.valueOf(state.items().get(name));
    }
}
