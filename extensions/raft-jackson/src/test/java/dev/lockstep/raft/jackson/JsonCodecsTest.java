package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import java.io.Serializable;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.Period;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonCodecsTest {
    sealed interface Change {}

    sealed interface Urgent extends Change {}

    record Add(String item, int amount) implements Change, Urgent {
        Add {
            if (amount < 0) {
                throw new IllegalArgumentException("negative amount");
            }
        }
    }

    record Batch(List<Change> changes) implements Urgent {}

    record Price(BigDecimal value) implements Change {}

    enum Reset implements Change {
        SOFT,
        HARD {}
    }

    private static final Codec<Change> CHANGES = JsonCodecs.of(Change.class);

    private static <T> void assertStoredAs(Class<T> type, T value, String json) {
        Codec<T> codec = JsonCodecs.of(type);
        assertThat(codec.encode(value).asString()).isEqualTo(json);
        assertThat(codec.decode(Payload.of(json))).isEqualTo(value);
    }

    @Test
    void nestedSealedInterfacesNeedNoAnnotations() {
        assertStoredAs(
                Change.class,
                new Batch(List.of(new Add("a", 5), Reset.HARD, new Batch(List.of()))),
                """
                {"Batch":{"changes":[{"Add":{"amount":5,"item":"a"}},{"Reset":"HARD"},{"Batch":{}}]}}\
                """);
    }

    record Numbers(List<Double> d, float f, long l, BigDecimal m, BigInteger n, boolean z) {}

    record Times(
            Instant a, Duration b, LocalDate c, LocalTime d, LocalDateTime e, OffsetDateTime f) {}

    /** Logs hold these bytes. They must not change with the version of Jackson or of the JDK. */
    @Test
    void storedBytesArePinned() {
        assertStoredAs(
                Numbers.class,
                new Numbers(
                        List.of(
                                Double.parseDouble("2e23"), // Java 17 prints more digits
                                0.1,
                                -0.0,
                                Double.NaN,
                                Double.NEGATIVE_INFINITY,
                                Double.MIN_VALUE),
                        1.1f,
                        Long.MIN_VALUE,
                        new BigDecimal("1.50"),
                        BigInteger.TEN.pow(20),
                        true),
                """
                {"Numbers":{"d":[2.0E23,0.1,-0.0,"NaN","-Infinity",4.9E-324],"f":1.1,\
                "l":-9223372036854775808,"m":1.50,"n":100000000000000000000,"z":true}}\
                """);
        assertStoredAs(
                Times.class,
                new Times(
                        Instant.ofEpochSecond(1, 5),
                        Duration.ofMillis(90_500),
                        LocalDate.EPOCH,
                        LocalTime.NOON,
                        LocalDate.EPOCH.atStartOfDay(),
                        OffsetDateTime.parse("1970-01-01T00:00+05:30")),
                """
                {"Times":{"a":"1970-01-01T00:00:01.000000005Z","b":"PT1M30.5S","c":"1970-01-01",\
                "d":"12:00","e":"1970-01-01T00:00","f":"1970-01-01T00:00+05:30"}}\
                """);
        assertStoredAs(
                String.class,
                "é/\"\n\0😀" + (char) 0xD800,
                "\"é/\\\"\\n\\u0000\\uD83D\\uDE00\\uD800\"");
        assertStoredAs(UUID.class, new UUID(0, 1), "\"00000000-0000-0000-0000-000000000001\"");
        assertStoredAs(byte[].class, new byte[] {-1, 0}, "\"/wA=\"");
        assertStoredAs(Character.class, 'x', "\"x\"");
    }

    record Keyed(Map<Change, Set<Long>> map, Set<Set<String>> sets) {}

    @Test
    void equalSetsAndMapsHaveEqualBytes() {
        List<Change> keys =
                new ArrayList<>(
                        List.of(
                                Reset.HARD,
                                new Price(new BigDecimal("1.00")),
                                new Price(new BigDecimal("1.0")),
                                Reset.SOFT,
                                new Add("a", 1)));
        List<Long> numbers = new ArrayList<>(List.of(10L, 9L));
        List<Set<String>> sets = new ArrayList<>(List.of(Set.of("b"), Set.of("c", "a")));
        for (int round = 0; round < 2; round++) {
            Map<Change, Set<Long>> map = new LinkedHashMap<>();
            keys.forEach(key -> map.put(key, new LinkedHashSet<>(numbers)));
            assertStoredAs(
                    Keyed.class,
                    new Keyed(map, new LinkedHashSet<>(sets)),
                    """
                    {"Keyed":{"map":[[{"Add":{"amount":1,"item":"a"}},[9,10]],\
                    [{"Price":{"value":1.0}},[9,10]],[{"Price":{"value":1.00}},[9,10]],\
                    [{"Reset":"SOFT"},[9,10]],[{"Reset":"HARD"},[9,10]]],"sets":[["a","c"],["b"]]}}\
                    """);
            List.of(keys, numbers, sets).forEach(Collections::reverse);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "null",
                "{}",
                "[]",
                "{'Add':null}",
                "{'Add':{}}",
                "{'Add':{'item':null}}",
                "{'Add':{'item':1}}",
                "{'Add':{'item':'a'",
                "{'Add':{'item':'a','item':'b'}}",
                "{'Add':{'item':'a','amount':-1}}",
                "{'Add':{'item':'a','amount':1.5}}",
                "{'Add':{'item':'a','amount':'1'}}",
                "{'Add':{'item':'a','amount':4294967297}}",
                "{'Add':{'item':'a'},'Reset':'SOFT'}",
                "{'Reset':'SOFT'}{}",
                "{'Reset':0}",
                "{'Batch':{'changes':[null]}}",
                "{'Price':{'value':1e999999999}}",
                "{'java.lang.Thread':{}}"
            })
    void invalidCommandIsRefused(String json) {
        assertThatThrownBy(() -> CHANGES.decode(Payload.of(json.replace('\'', '"'))))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("cannot decode");
    }

    @Test
    void deepNestingIsRefused() {
        assertThatThrownBy(
                        () ->
                                CHANGES.decode(
                                        Payload.of("{\"Batch\":{\"changes\":[".repeat(40_000))))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("nesting depth");
    }

    @Test
    void nullIsRefusedInACommandButNotInAResult() {
        assertThatThrownBy(() -> CHANGES.encode(new Add(null, 1)))
                .hasMessageContaining("at /Add/item: null is not allowed");
        Codec<Change> results = JsonCodecs.of(Change.class, Change.class, Change.class).results();
        assertThat(results.decode(results.encode(null))).isNull();
        assertThat(results.decode(results.encode(new Add(null, 1)))).isEqualTo(new Add(null, 1));
    }

    record HoldsObject(Map<String, List<Object>> value) {}

    record HoldsClass(Class<?> value) {}

    record HoldsWildcard(List<?> value) {}

    record HoldsVariable<T>(T value) {}

    record HoldsHashMap(HashMap<String, String> value) {}

    record HoldsUnsortable(SortedSet<Add> value) {}

    record HoldsArrayKeys(Set<byte[]> value) {}

    record ById(int id, String name) {
        @Override
        public boolean equals(Object other) {
            return other instanceof ById that && id == that.id;
        }

        @Override
        public int hashCode() {
            return id;
        }
    }

    record HoldsCustomKeys(Set<ById> value) {}

    record HoldsClassName(@JsonTypeInfo(use = JsonTypeInfo.Id.MINIMAL_CLASS) Change value) {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS)
    sealed interface ByClassName {
        record Only() implements ByClassName {}
    }

    sealed interface Reopened {
        non-sealed interface Open extends Reopened {}
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                Object.class,
                Serializable.class,
                List.class,
                Period.class,
                HoldsObject.class,
                HoldsClass.class,
                HoldsWildcard.class,
                HoldsVariable.class,
                HoldsHashMap.class,
                HoldsUnsortable.class,
                HoldsArrayKeys.class,
                HoldsCustomKeys.class,
                HoldsClassName.class,
                ByClassName.class,
                Reopened.class
            })
    void unsupportedTypeIsRefusedAtStart(Class<?> type) {
        assertThatThrownBy(() -> JsonCodecs.of(type))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("cannot store")
                .hasMessageContaining(type.getName());
    }

    interface Unsealed {}

    @Test
    void errorForAnUnsealedInterfaceNamesTheFix() {
        assertThatThrownBy(() -> JsonCodecs.of(Unsealed.class))
                .hasMessageContaining("Add \"sealed\"");
    }

    sealed interface SameTypeName {
        record A() implements SameTypeName {}

        @JsonTypeName("A")
        record B() implements SameTypeName {}
    }

    record SameComponentName(int a, @JsonAlias("a") int b) {}

    enum SameConstantName {
        A,
        @JsonProperty("A")
        B
    }

    @ParameterizedTest
    @ValueSource(classes = {SameTypeName.class, SameComponentName.class, SameConstantName.class})
    void duplicateStoredNameIsRefusedAtStart(Class<?> type) {
        assertThatThrownBy(() -> JsonCodecs.of(type)).hasMessageContaining("with the stored name");
    }
}
