package dev.lockstep.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MainTest {
    @Test
    void helpListsStatusFirst() {
        assertThat(Run.of(Map.of(), "help").out()).containsPattern("Commands:\\s+status ");
    }

    @Test
    void versionIsACommandToo() {
        Run.of(Map.of(), "version").prints(Run.of(Map.of(), "--version").prints("lockstep ").out());
    }

    @ParameterizedTest
    @ValueSource(strings = {"help", "--help status", "completion"})
    void overviewListsSubcommandsThatWereNotNamed(String words) {
        Run.of(Map.of(), words).prints("members", "atomic-longs", "storage");
    }
}
