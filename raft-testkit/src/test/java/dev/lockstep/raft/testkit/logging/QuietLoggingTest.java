package dev.lockstep.raft.testkit.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.testkit.RaftSimulation;
import dev.lockstep.raft.testkit.diagnosis.Ledger;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("slow")
@Isolated
class QuietLoggingTest {
    @Test
    void onlyTheSimulationIsQuiet() {
        LoggedLines lines = new LoggedLines("dev.lockstep", Level.DEBUG);
        try (lines) {
            RaftSimulation.of(
                            () -> {
                                CompletableFuture.runAsync(
                                                () ->
                                                        Loggers.of(getClass())
                                                                .warn("real {}", "host"),
                                                task -> new Thread(task).start())
                                        .join();
                                return new Ledger(Ledger.Bug.NONE);
                            })
                    .commands(random -> Payload.of("deposit a 1"))
                    .run(1);
            Loggers.of(getClass()).info("afterwards");
        }
        assertThat(lines.all())
                .extracting(Object::toString)
                .containsOnly("[WARN] real host", "[INFO] afterwards");
    }
}
