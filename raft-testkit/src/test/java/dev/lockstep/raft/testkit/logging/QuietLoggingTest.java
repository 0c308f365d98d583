package dev.lockstep.raft.testkit.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.testkit.RaftSimulation;
import dev.lockstep.raft.testkit.diagnosis.Ledger;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

@Tag("slow")
@Isolated
class QuietLoggingTest {
    @Test
    void onlyTheSimulationIsQuiet() {
        Logger parent = (Logger) LoggerFactory.getLogger("dev.lockstep");
        Level level = parent.getLevel();
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        parent.addAppender(lines);
        parent.setAdditive(false);
        parent.setLevel(Level.DEBUG);
        try {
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
        } finally {
            parent.setLevel(level);
            parent.setAdditive(true);
            parent.detachAppender(lines);
        }
        assertThat(lines.list)
                .extracting(Object::toString)
                .containsOnly("[WARN] real host", "[INFO] afterwards");
    }
}
