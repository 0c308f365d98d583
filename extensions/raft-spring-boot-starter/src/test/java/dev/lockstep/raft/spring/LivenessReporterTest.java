package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ConfigurableApplicationContext;

class LivenessReporterTest {
    @Test
    void jvmErrorBreaksLiveness(@TempDir Path directory) {
        Applications.in(directory)
                .withPropertyValues("lockstep.coordination.enabled=false")
                .run(context -> assertBreaks(context.getSourceApplicationContext()));
    }

    private static void assertBreaks(ConfigurableApplicationContext context) {
        CompletableFuture<Object> state = new CompletableFuture<>();
        context.addApplicationListener(
                event -> {
                    if (event instanceof AvailabilityChangeEvent<?> change) {
                        state.complete(change.getState());
                    }
                });
        context.publishEvent(
                new ApplicationReadyEvent(
                        new SpringApplication(), new String[0], context, Duration.ZERO));
        assertThat(state).isNotDone();

        var unused =
                context.getBean(RaftHost.class)
                        .open("later", new FullHeap())
                        .propose(Payload.of("x"));

        assertThat(state).succeedsWithin(Duration.ofMinutes(1)).isEqualTo(LivenessState.BROKEN);
    }

    static final class FullHeap implements StateMachine {
        @Override
        public Payload apply(Command command) {
            throw new OutOfMemoryError("planted");
        }

        @Override
        public Payload query(Payload query) {
            return query;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }
}
