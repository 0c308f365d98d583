package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class InitialSetOrderTest {
    record Names(Set<String> names) {}

    record Teams(Map<String, List<Names>> teams) {}

    @Test
    void setWhoseOrderDependsOnTheJdkIsRefused() {
        Names one = new Names(Set.of("b"));
        for (Record initial :
                List.of(
                        one,
                        new Names(Collections.unmodifiableSet(one.names())),
                        new Teams(Map.of("t", List.of(one))))) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> new Replica<>(initial))
                    .withMessageContainingAll("Set.of", "HashSet", "LinkedHashSet");
        }
    }

    @Test
    void otherSetsStartInTheirOrder() {
        assertThat(afterAddingA(new HashSet<>(Set.of("b")))).containsExactly("a", "b");
        assertThat(afterAddingA(new LinkedHashSet<>(Set.of("b")))).containsExactly("b", "a");
        assertThat(afterAddingA(Collections.singleton("b"))).containsExactly("b", "a");
        assertThat(afterAddingA(Set.of("c", "b"))).containsExactly("a", "b", "c");
        assertThat(afterAddingA(Set.of())).containsExactly("a");
    }

    private static Set<String> afterAddingA(Set<String> initial) {
        Set<String> names = new Replica<>(new Names(initial)).state().names();
        names.add("a");
        return names;
    }
}
