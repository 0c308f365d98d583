package dev.lockstep.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.PublishingStateMachine;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class StateMachineFixtureTest {
    private static final Payload RING = Payload.of(0);

    /** A command sets the deadline, and 0 clears it. */
    private static class Alarm implements PublishingStateMachine {
        long dueMillis;

        @Override
        public void validateProposal(Payload command) {
            if (command.asLong() < 0) {
                throw new IllegalArgumentException("negative deadline");
            }
        }

        @Override
        public Payload apply(Command command, EventSink events) {
            dueMillis = command.payload().asLong();
            events.publish("set", command.payload());
            return Payload.of(command.position().index() + "@" + command.timestampMillis());
        }

        @Override
        public @Nullable ScheduledCommand<Payload> nextScheduledPayload() {
            return dueMillis == 0 ? null : ScheduledCommand.at(dueMillis, RING);
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(dueMillis);
        }

        @Override
        public SnapshotSource snapshot() {
            long saved = dueMillis;
            return out -> out.writeLong(saved);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            dueMillis = in.readLong();
        }
    }

    @Test
    void timeMovesOnlyForward() {
        var alarm = StateMachineFixture.of(Alarm::new);
        assertThat(alarm.apply(Payload.of(50)).asString()).isEqualTo("1@0");
        assertThat(alarm.fireTimer().asString()).isEqualTo("2@50");
        assertThat(alarm.events()).containsExactly(new PublishedEvent("set", RING));
        assertThat(alarm.at(90).apply(Payload.of(60)).asString()).isEqualTo("3@90");
        assertThat(alarm.fireTimer().asString()).isEqualTo("4@90");
        assertThatThrownBy(() -> alarm.at(89)).hasMessageContaining("cannot go back");
        assertThatThrownBy(alarm::fireTimer).hasMessageContaining("no deadline");
    }

    @Test
    void refusedCommandIsNotApplied() {
        var alarm = StateMachineFixture.of(Alarm::new);
        assertThatThrownBy(() -> alarm.apply(Payload.of(-1))).hasMessage("negative deadline");
        assertThat(alarm.read(Payload.EMPTY).asLong()).isZero();
    }

    @Test
    void restoreThatLosesTheTimerOrChangesTheHashFails() {
        class Forgetful extends Alarm {
            @Override
            public void restore(DataInputStream in) {}
        }
        class Hashed extends Forgetful {
            @Override
            public OptionalLong stateHash() {
                return OptionalLong.of(dueMillis);
            }
        }
        var forgetful = StateMachineFixture.of(Forgetful::new);
        forgetful.apply(Payload.of(50));
        assertThatThrownBy(forgetful::restoreFromSnapshot)
                .hasMessageStartingWith("the next timer differs");
        var hashed = StateMachineFixture.of(Hashed::new);
        hashed.apply(Payload.of(50));
        assertThatThrownBy(hashed::restoreFromSnapshot)
                .hasMessageStartingWith("stateHash() differs");
    }

    @Test
    void storesAreOpenedCommittedAndClosed() {
        List<String> calls = new ArrayList<>();
        class Store extends Alarm implements DurableStateMachine, AutoCloseable {
            private final String name = calls.isEmpty() ? "first" : "second";

            @Override
            public List<Note> open() {
                calls.add("open " + name);
                return List.of();
            }

            @Override
            public boolean hasExistingData() {
                return false;
            }

            @Override
            public void commit(List<Note> notes) {
                calls.add("commit " + name);
            }

            @Override
            public Payload apply(Command command) {
                return apply(command, EventSink.DISCARD);
            }

            @Override
            public void sync() {}

            @Override
            public void clear() {}

            @Override
            public void close() {
                calls.add("close " + name);
            }
        }
        try (var store = StateMachineFixture.of(Store::new)) {
            store.apply(Payload.of(50));
            store.restoreFromSnapshot();
            store.fireTimer();
        }
        assertThat(String.join(", ", calls))
                .isEqualTo(
                        "open first, commit first, open second, commit second, close first,"
                                + " commit second, close second");
    }
}
