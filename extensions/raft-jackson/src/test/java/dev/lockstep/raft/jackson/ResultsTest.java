package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** A caller gets a result as it was returned, or an error. */
class ResultsTest {
    record Ranking(Map<String, Long> best, Set<String> names) {}

    record Range(NavigableMap<String, Long> rows) {}

    record Score(int points) implements Comparable<Score> {
        @Override
        public int compareTo(Score other) {
            return Integer.compare(other.points, points);
        }
    }

    record Scores(SortedSet<Score> all) {}

    private static <R> Codec<R> results(Class<R> type) {
        return JsonCodecs.of(String.class, String.class, type).results();
    }

    private static <R> R sent(Class<R> type, R result) {
        return results(type).decode(results(type).encode(result));
    }

    private static Map<String, Long> linked(String... keys) {
        Map<String, Long> map = new LinkedHashMap<>();
        List.of(keys).forEach(key -> map.put(key, 1L));
        return map;
    }

    @Test
    void resultKeepsItsOrderAndACommandItsCanonicalBytes() {
        Map<String, Long> best = linked("m", "z", "a");
        Ranking ranking =
                new Ranking(
                        Collections.unmodifiableMap(best), new TreeSet<>(best.keySet()).reversed());
        Ranking hashed = new Ranking(new HashMap<>(best), Set.copyOf(best.keySet()));

        assertThat(sent(Ranking.class, ranking).best().keySet()).containsExactly("m", "z", "a");
        assertThat(sent(Ranking.class, ranking).names()).containsExactly("z", "m", "a");
        assertThat(sent(Ranking.class, hashed).names()).containsExactly("a", "m", "z");
        Codec<Ranking> commands = JsonCodecs.of(Ranking.class);
        assertThat(commands.encode(ranking)).isEqualTo(commands.encode(hashed));
    }

    @Test
    void sortedResultKeepsAReversedOrCustomOrder() {
        NavigableMap<String, Long> rows = new TreeMap<>(linked("aaa", "b", "cc"));
        NavigableMap<String, Long> byLength =
                new TreeMap<>(Comparator.comparingInt(String::length));
        byLength.putAll(rows);

        NavigableMap<String, Long> reversed =
                sent(Range.class, new Range(rows.descendingMap())).rows();
        assertThat(reversed.keySet()).containsExactly("cc", "b", "aaa");
        assertThat(reversed.higherKey("c")).isEqualTo("b");
        NavigableMap<String, Long> custom = sent(Range.class, new Range(byLength)).rows();
        assertThat(custom.keySet()).containsExactly("b", "cc", "aaa");
        assertThat(custom).containsKey("cc").doesNotContainKey("x");
        assertThat(custom.get("x")).isNull();
        assertThat(custom.higherKey("b")).isEqualTo("cc");
        assertThatThrownBy(() -> custom.ceilingKey("x")).hasMessageContaining("Copy it into");
        assertThat(sent(Range.class, new Range(rows)).rows().comparator()).isNull();
    }

    @Test
    void naturalOrderThatIsNotCanonicalIsToldFromItsReverse() {
        TreeSet<Score> scores = new TreeSet<>(List.of(new Score(1), new Score(2)));

        assertThat(results(Scores.class).encode(new Scores(scores)).asString())
                .as("as 0.11 writes it")
                .isEqualTo("{\"Scores\":{\"all\":[{\"points\":1},{\"points\":2}]}}");
        assertThat(sent(Scores.class, new Scores(scores)).all().first().points()).isEqualTo(2);
        assertThat(sent(Scores.class, new Scores(scores.reversed())).all().first().points())
                .isOne();
    }

    interface Due {
        record Quote(String id, long cents) {}
    }

    interface Listed {
        record Quote(String id, List<Long> lines) {}
    }

    interface Gained {
        record Quote(
                String id,
                Optional<Long> cents,
                @Nullable String note,
                @DefaultsTo("3") Integer days,
                @DefaultsTo("0") int fee) {}
    }

    @Test
    void missingComponentIsAnErrorUnlessItIsOptional() {
        Payload bare = Payload.of("{\"Quote\":{\"id\":\"q\"}}");

        assertThatThrownBy(() -> results(Due.Quote.class).decode(bare))
                .hasMessageContaining("lacks the component \"cents\"");
        assertThatThrownBy(() -> results(Listed.Quote.class).decode(bare))
                .hasMessageContaining("\"lines\"");
        assertThat(results(Gained.Quote.class).decode(bare))
                .isEqualTo(new Gained.Quote("q", Optional.empty(), null, 3, 0));
        assertThat(sent(Due.Quote.class, new Due.Quote("q", 0)).cents()).isZero();
        assertThat(JsonCodecs.ofEvents(Due.Quote.class).decode(bare).cents()).isZero();
    }
}
