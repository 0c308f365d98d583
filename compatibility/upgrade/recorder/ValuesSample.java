package dev.lockstep.compatibility.data;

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
import dev.lockstep.compatibility.data.Catalog.Color;
import dev.lockstep.compatibility.data.Values.Item;

final class ValuesSample {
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
