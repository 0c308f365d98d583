package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.DayOfWeek;
import java.util.AbstractSet;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArraySet;
import org.junit.jupiter.api.Test;

class RestoredOrderTest {
    record Names(Set<String> names) {}

    record Nested(
            Names plain, Optional<Names> optional, List<Names> list, Map<String, Names> map) {}

    private static Names linked() {
        return new Names(new LinkedHashSet<>());
    }

    private static Set<String> withZThenA(Names names) {
        names.names().addAll(List.of("z", "a"));
        return names.names();
    }

    @Test
    void missingSetHasTheOrderOfTheInitialStateAtTheSamePath() {
        Nested initial =
                new Nested(
                        linked(),
                        Optional.of(linked()),
                        List.of(new Names(Set.of()), linked()),
                        Map.of("k", linked()));
        Nested state =
                new Replica<>(initial)
                        .load(
                                "{\"list\":[{},{}],\"map\":[[\"j\",{}],[\"k\",{}]],\"optional\":{},\"plain\":{}}");
        for (Names names :
                List.of(
                        state.plain(),
                        state.optional().orElseThrow(),
                        state.list().get(1),
                        state.map().get("k"))) {
            assertThat(withZThenA(names)).containsExactly("z", "a");
        }
        assertThat(withZThenA(state.list().get(0))).containsExactly("a", "z");
        assertThat(withZThenA(state.map().get("j"))).containsExactly("a", "z");
    }

    @Test
    void emptySetThatReplacedALinkedOneDoesNotBecomeLinked() {
        Names fromCommand =
                JsonCodecs.of(Names.class).decode(JsonCodecs.of(Names.class).encode(linked()));
        assertThat(withZThenA(new Replica<>(linked()).restored(fromCommand)))
                .containsExactly("a", "z");
    }

    record Before(long count) {}

    record After(long count, Map<String, String> waiting) {}

    @Test
    void previousReleaseReadsAnAddedLinkedMapUntilItIsUsed() {
        Replica<After> next = new Replica<>(new After(1, new LinkedHashMap<>()));
        Replica<Before> previous = new Replica<>(new Before(0));
        assertThat(previous.load(next.json())).isEqualTo(new Before(1));
        next.state().waiting().put("a", "b");
        assertThatThrownBy(() -> previous.load(next.json()))
                .hasMessageContaining("has no component \"waiting\"");
    }

    private static <E> Set<E> wrap(Collection<E> content) {
        return new AbstractSet<>() {
            @Override
            public Iterator<E> iterator() {
                return content.iterator();
            }

            @Override
            public int size() {
                return content.size();
            }
        };
    }

    private static String stored(Set<String> names) {
        Replica<Names> replica = new Replica<>(new Names(Set.of()));
        replica.setState(new Names(names));
        return replica.json();
    }

    @Test
    void orderThatNoSpliteratorReportsIsStored() {
        List<String> names = List.of("z", "a");
        for (Set<String> set :
                List.of(
                        new CopyOnWriteArraySet<>(names),
                        Collections.unmodifiableSet(new CopyOnWriteArraySet<>(names)),
                        wrap(new LinkedHashSet<>(names)),
                        wrap(names),
                        wrap(new TreeSet<>(names).descendingSet()))) {
            assertThat(stored(set)).isEqualTo("{\"names\":{\"linked\":[\"z\",\"a\"]}}");
        }
        assertThat(stored(new CopyOnWriteArraySet<>())).isEqualTo("{\"names\":{\"linked\":[]}}");
    }

    @Test
    void wrappedHashTableIsStoredInCanonicalOrder() {
        List<String> names = List.of("p", "a");
        for (Set<String> set :
                List.of(
                        wrap(new HashSet<>(names)),
                        wrap(Set.copyOf(names)),
                        Collections.unmodifiableSet(Set.copyOf(names)))) {
            assertThat(stored(set)).isEqualTo("{\"names\":[\"a\",\"p\"]}");
            assertThat(Order.isUnspecified(set)).isTrue();
        }
    }

    @Test
    void enumSetBehindAViewIsNoHashTable() {
        Set<DayOfWeek> days = EnumSet.allOf(DayOfWeek.class);
        assertThat(Order.isUnspecified(Collections.unmodifiableSet(days))).isFalse();
        assertThat(Order.isUnspecified(new HashSet<>(days))).isTrue();
    }

    @Test
    void initialStateIsSortedAsInTheFirstRelease() {
        Names initial = new Names(new CopyOnWriteArraySet<>(List.of("z", "a")));
        assertThat(new Replica<>(initial).state().names()).containsExactly("a", "z");
    }
}
