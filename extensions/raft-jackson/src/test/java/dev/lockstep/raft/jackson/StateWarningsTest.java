package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.testkit.RaftSimulation;
import java.io.IOException;
import java.time.DayOfWeek;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class StateWarningsTest {
    record State(Map<String, Set<String>> free) {}

    record Lists(List<List<String>> first, List<List<String>> second) {}

    record Week(Map<DayOfWeek, Integer> hours) {}

    private static List<String> warnings(Record state) {
        return StateHolder.of(state).snapshot().warnings();
    }

    @Test
    void hashTablesAtOnePlaceAreLoggedOnce() throws IOException {
        LoggedLines events = new LoggedLines(JsonStateMachine.class, Level.WARN);
        try (events) {
            StateHolder<State> machine = StateHolder.of(new State(new TreeMap<>()));
            for (int i = 0; i < 100_000; i++) {
                machine.state().free().put(i == 0 ? "show" : "show" + i, new HashSet<>());
            }
            machine.hash();
            assertThat(events.all()).hasSize(1);
            machine.json();
        }
        assertThat(events.messages())
                .singleElement()
                .asString()
                .startsWith("State.free[\"show\"] is a hash table (java.util.HashSet)");
    }

    @Test
    void otherHashTablesAreReported() {
        Set<String> concurrent = ConcurrentHashMap.newKeySet();
        concurrent.addAll(List.of("q", "b"));
        for (Set<String> seats :
                List.of(
                        Set.of("q", "b"),
                        concurrent,
                        Collections.unmodifiableSet(new HashSet<>(concurrent)))) {
            assertThat(warnings(new State(Map.of("show", seats)))).hasSize(1);
        }
    }

    @Test
    void mutableValueHeldTwiceIsReportedWithBothPaths() {
        List<String> list = new ArrayList<>();
        assertThat(warnings(new Lists(List.of(List.of(), list), List.of(list, list))))
                .singleElement()
                .asString()
                .startsWith("Lists.second[0] is the same object as Lists.first[1]");
    }

    record Flag(Set<String> tags, List<List<String>> rules) {}

    record Audited(Flag current, List<Flag> history) {}

    @Test
    void componentThatIsHeldTwiceIsReportedOnceItChanges() {
        Flag flag = new Flag(new TreeSet<>(), new ArrayList<>(List.of(new ArrayList<>())));
        StateHolder<Audited> machine = StateHolder.of(new Audited(flag, List.of()));
        machine.setState(new Audited(flag, List.of(flag, new Flag(flag.tags(), flag.rules()))));
        assertThat(machine.snapshot().warnings()).isEmpty();
        assertThat(machine.snapshot().warnings()).isEmpty();

        flag.rules().getFirst().add("staff");

        assertThat(machine.snapshot().warnings())
                .singleElement()
                .asString()
                .contains("Audited.current.rules");
    }

    @Test
    void eachRemedyEndsItsReport() {
        Set<String> tags = Set.of("web", "pay");
        Flag hashed = new Flag(tags, List.of());
        String remedy = "Collections.unmodifiableSet(new TreeSet<>(set))";
        assertThat(warnings(new Audited(hashed, List.of(hashed))).getFirst()).contains(remedy);
        for (Set<String> copy :
                List.of(
                        Collections.unmodifiableSet(new TreeSet<>(tags)),
                        new TreeSet<>(tags),
                        new LinkedHashSet<>(tags))) {
            Flag flag = new Flag(copy, List.of());
            assertThat(warnings(new Audited(flag, List.of(flag)))).isEmpty();
        }

        Set<String> seats = new TreeSet<>(tags);
        assertThat(warnings(new State(new TreeMap<>(Map.of("a", seats, "b", seats)))).getFirst())
                .contains("Store a copy");
        assertThat(
                        warnings(
                                new State(
                                        new TreeMap<>(
                                                Map.of("a", seats, "b", new TreeSet<>(seats))))))
                .isEmpty();
    }

    @Test
    void harmlessCollectionsAreNotReported() throws IOException {
        Map<String, Set<String>> free = new TreeMap<>();
        free.put("empty", Set.of());
        free.put("also empty", Set.of());
        free.put("none", Collections.emptySet());
        free.put("single", Collections.singleton("a"));
        free.put("linked", new LinkedHashSet<>(List.of("q", "b")));
        free.put("view", Collections.unmodifiableSet(new TreeSet<>(List.of("q", "b"))));
        assertThat(warnings(new State(free))).isEmpty();

        List<String> shared = List.of("a", "b", "c");
        assertThat(warnings(new Lists(List.of(shared), List.of(shared)))).isEmpty();
        Map<DayOfWeek, Integer> hours =
                new EnumMap<>(Map.of(DayOfWeek.MONDAY, 8, DayOfWeek.FRIDAY, 6));
        assertThat(warnings(new Week(hours))).isEmpty();
        assertThat(warnings(new Week(Collections.unmodifiableMap(hours)))).isEmpty();

        Set<String> seats = Set.of("q", "b");
        StateHolder<State> old = StateHolder.of(new State(Map.of("x", seats, "y", seats)));
        StateHolder<State> restored = StateHolder.of(new State(Map.of()));
        restored.setState(old.restart().state());
        assertThat(restored.snapshot().warnings()).isEmpty();
    }

    @Test
    void longKeyIsShortened() {
        assertThat(warnings(new State(Map.of("a\nb" + "secret".repeat(1000), new HashSet<>()))))
                .singleElement()
                .asString()
                .startsWith("State.free[\"a?bs...\"] is");
    }

    static final class Seats extends JsonStateMachine<State, String, String, String> {
        static final Codecs<String, String, String> CODECS =
                JsonCodecs.of(String.class, String.class, String.class);

        Seats() {
            super(CODECS, State.class, new State(Map.of()));
        }

        @Override
        protected String apply(String seat, Command entry, EventSink events) {
            Set<String> free = state().free().computeIfAbsent("show", show -> new HashSet<>());
            free.add(seat);
            return free.iterator().next();
        }

        @Override
        protected String read(String query) {
            return "";
        }
    }

    @Test
    @Tag("slow")
    void simulationNamesThePathWhenReplicasDiffer() {
        assertThatThrownBy(
                        () ->
                                RaftSimulation.of(Seats::new)
                                        .commands(Seats.CODECS, r -> "s" + r.nextInt(0, 99))
                                        .questions(Seats.CODECS, r -> "")
                                        .run(1))
                .hasMessageContaining("State.free[\"show\"] is a hash table");
    }
}
