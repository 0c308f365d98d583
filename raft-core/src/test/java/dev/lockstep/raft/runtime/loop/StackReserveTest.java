package dev.lockstep.raft.runtime.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.runtime.LoggedLines;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
class StackReserveTest {
    @Test
    void runtimeThatRefusesGeneratedClassesSkipsTheCheckAndWarnsOnce() {
        try (LoggedLines log = new LoggedLines(StackReserve.class)) {
            Consumer<Object> check =
                    StackReserve.generateOrSkip(
                            () -> {
                                throw new Error("hidden classes are not supported");
                            });
            check.accept("first call");
            check.accept("second call");
            assertThat(log.warnings())
                    .singleElement()
                    .asString()
                    .contains("hidden classes are not supported", "stop the host");
        }
    }
}
