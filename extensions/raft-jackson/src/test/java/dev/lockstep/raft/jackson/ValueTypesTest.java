package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.URI;
import java.time.DayOfWeek;
import java.time.Period;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Currency;
import java.util.Date;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class ValueTypesTest {
    private static final ValueType<Period> PERIOD =
            ValueType.of(Period.class, Period::toString, Period::parse);

    record State(
            Map<Period, URI> links,
            EnumSet<DayOfWeek> days,
            EnumMap<DayOfWeek, Currency> paid,
            List<EnumSet<DayOfWeek>> weeks) {}

    static final class Plans extends JsonStateMachine<State, Period, String, Period> {
        Plans() {
            super(
                    JsonCodecs.of(Period.class, String.class, Period.class, PERIOD),
                    State.class,
                    new State(
                            Map.of(),
                            EnumSet.noneOf(DayOfWeek.class),
                            new EnumMap<>(DayOfWeek.class),
                            List.of()));
        }

        @Override
        protected Period apply(Period period, Command entry, EventSink events) {
            state().links().put(period, URI.create("HTTP://Example.org/%7e"));
            state().paid().put(DayOfWeek.MONDAY, Currency.getInstance("EUR"));
            state().weeks().add(EnumSet.noneOf(DayOfWeek.class));
            return period;
        }

        @Override
        protected Period read(String query) {
            return Period.ZERO;
        }
    }

    private static <T> void assertStoredAs(Class<T> type, T value, String text) {
        Codec<T> codec = JsonCodecs.of(type);
        assertThat(codec.encode(value).asString()).isEqualTo('"' + text + '"');
        assertThat(decode(type, text)).isEqualTo(value);
    }

    private static <T> T decode(Class<T> type, String text) {
        return JsonCodecs.of(type).decode(Payload.of('"' + text + '"'));
    }

    @Test
    void restoredStateKeepsValueTypesEmptyEnumSetsAndTheSpellingOfUris() throws IOException {
        Plans running = new Plans();
        running.apply(Period.ofDays(2), null, null);
        running.apply(Period.ofDays(10), null, null);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        running.snapshot().writeTo(new DataOutputStream(bytes));
        Plans restored = new Plans();
        restored.restore(new DataInputStream(new ByteArrayInputStream(bytes.toByteArray())));

        assertThat(restored.state())
                .isEqualTo(running.state())
                .hasToString(running.state().toString());
        assertThat(restored.state().links().keySet())
                .containsExactly(Period.ofDays(10), Period.ofDays(2));
        assertThat(EnumSet.complementOf(restored.state().days())).hasSize(7);
    }

    @Test
    void jdkTypesHaveFixedTexts() {
        assertStoredAs(Currency.class, Currency.getInstance("CHF"), "CHF");
        assertStoredAs(YearMonth.class, YearMonth.of(2020, 2), "2020-02");
        assertStoredAs(YearMonth.class, YearMonth.of(10000, 1), "+10000-01");
        assertStoredAs(YearMonth.class, YearMonth.of(-1, 1), "-0001-01");
        for (String zone : List.of("Z", "UTC", "GMT0", "UTC+01:00", "+01:02:03", "Europe/Paris")) {
            assertStoredAs(ZoneId.class, ZoneId.of(zone), zone);
        }
        for (String time :
                List.of(
                        "2020-10-25T02:30+02:00[Europe/Paris]",
                        "2020-10-25T02:30+01:00[Europe/Paris]",
                        "2015-03-21T22:55:10Z",
                        "2015-03-21T22:55:10Z[GMT]",
                        "1999-12-31T23:59:59+02:00")) {
            assertStoredAs(ZonedDateTime.class, ZonedDateTime.parse(time), time);
        }
    }

    @Test
    void zonedTimesOfAnotherTimeZoneDatabaseKeepTheirValue() {
        for (String text :
                List.of(
                        "2020-07-01T12:00:01.000000002+05:00[Europe/Paris]",
                        "2020-03-29T02:30+01:00[Europe/Paris]",
                        "2020-07-01T12:00-03:00[America/Newer]")) {
            ZonedDateTime time = decode(ZonedDateTime.class, text);
            assertThat(time).hasToString(text);
            assertStoredAs(ZonedDateTime.class, time, text);
        }
        assertThat(decode(ZoneId.class, "America/Newer").getId()).isEqualTo("America/Newer");
        assertThatThrownBy(() -> decode(ZoneId.class, "no zone"))
                .hasMessageContaining("Invalid ID");
    }

    @Test
    void urisHaveEqualBytesExactlyIfTheyAreEqual() {
        List<URI> uris = new ArrayList<>();
        for (String text :
                ("http://a/%7e HTTP://A/%7E http://a:/%7e http://a:080 http://a:80 http://u@a http://U@a"
                                + " file:/x file:///x file:////x a://?q mailto:A%2f MAILTO:A%2F mailto:a%2f"
                                + " http://a_b http://A_b http://[::A] http://[::a] x?%aa#%bb x?%AA#%BB x? x")
                        .split(" ", -1)) {
            uris.add(URI.create(text));
        }
        Codec<URI> codec = JsonCodecs.of(URI.class);
        for (URI a : uris) {
            assertThat(codec.decode(codec.encode(a)).equals(a)).as("%s", a).isTrue();
            for (URI b : uris) {
                assertThat(codec.encode(a).equals(codec.encode(b)))
                        .as("%s %s", a, b)
                        .isEqualTo(a.equals(b));
            }
        }
    }

    @Test
    void valueThatItsTextDoesNotReproduceIsNotEncoded() {
        Codec<Period> days =
                JsonCodecs.of(
                        Period.class,
                        ValueType.of(Period.class, p -> p.withYears(0).toString(), Period::parse));
        assertThatThrownBy(() -> days.encode(Period.ofYears(1)))
                .hasMessageContaining("parses to a different value");
    }

    @Test
    void unsuitableClassesAreRefused() {
        assertThatThrownBy(() -> ValueType.of(Date.class, Date::toString, text -> null))
                .hasMessageContaining("immutable");
        assertThatThrownBy(() -> ValueType.of(Pattern.class, Pattern::pattern, Pattern::compile))
                .hasMessageContaining("equals");
        assertThatThrownBy(() -> JsonCodecs.of(Period.class)).hasMessageContaining("ValueType");
    }
}
