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
import dev.lockstep.compatibility.data.Catalog.*;

final class CatalogSample {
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
