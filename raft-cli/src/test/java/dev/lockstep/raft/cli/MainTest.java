package dev.lockstep.raft.cli;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MainTest {
    @ParameterizedTest
    @ValueSource(strings = {"help", "--help status", "completion"})
    void overviewListsSubcommandsThatWereNotNamed(String words) {
        Run.of(Map.of(), words).prints("members", "atomic-longs", "storage");
    }
}
