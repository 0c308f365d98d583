package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.CommandSchema;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.machine.ForwardingMachine;
import dev.lockstep.raft.testkit.upgrade.UpgradeCheck;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.assertj.core.api.AbstractThrowableAssert;
import org.junit.jupiter.api.Test;

class RollingDeployTest {
    private static final long DAY_MILLIS = 86_400_000;

    sealed interface Change {}

    sealed interface OldChange {}

    record Book(String id) implements Change, OldChange {}

    record Cancel(String id) implements Change, OldChange {}

    record Expire() implements Change, OldChange {}

    record Star(String id) implements Change {}

    record OldState(Map<String, Long> due, long expired) {}

    record State(Map<String, Long> due, long expired, Set<String> starred) {}

    private static final Codecs<Change, String, String> CODECS =
            JsonCodecs.of(Change.class, String.class, String.class);

    /** Applies a command that both releases have, and returns the number of expired bookings. */
    private static int applyTo(Map<String, Long> due, Object change, long nowMillis) {
        int before = due.size();
        if (change instanceof Book book) {
            due.put(book.id(), nowMillis + DAY_MILLIS);
        } else if (change instanceof Cancel cancel) {
            due.remove(cancel.id());
        } else if (due.values().removeIf(millis -> millis <= nowMillis)) {
            return before - due.size();
        }
        return 0;
    }

    private static <C> ScheduledCommand<C> timer(Map<String, Long> due, C command) {
        return due.values().stream()
                .min(Long::compare)
                .map(millis -> ScheduledCommand.at(millis, command))
                .orElse(null);
    }

    private static class Previous extends JsonStateMachine<OldState, OldChange, String, String> {
        Previous() {
            super(
                    JsonCodecs.of(OldChange.class, String.class, String.class),
                    OldState.class,
                    new OldState(Map.of(), 0));
        }

        @Override
        protected String apply(OldChange change, Command entry, EventSink events) {
            int expired = applyTo(state().due(), change, entry.timestampMillis());
            setState(new OldState(state().due(), state().expired() + expired));
            return "done";
        }

        @Override
        protected ScheduledCommand<OldChange> nextScheduledCommand() {
            return timer(state().due(), new Expire());
        }

        @Override
        protected String read(String id) {
            return "" + state().due().containsKey(id);
        }
    }

    /** Adds a command and a component, as the manual allows. */
    private static class Next extends JsonStateMachine<State, Change, String, String> {
        Next() {
            super(CODECS, State.class, new State(Map.of(), 0, Set.of()));
        }

        @Override
        protected String apply(Change change, Command entry, EventSink events) {
            if (change instanceof Star star) {
                state().starred().add(star.id());
            } else {
                int expired = applyTo(state().due(), change, entry.timestampMillis());
                setState(new State(state().due(), state().expired() + expired, state().starred()));
            }
            after(change, events);
            return "done";
        }

        @SuppressWarnings("UnusedVariable") // subclasses use them
        void after(Change change, EventSink events) {}

        @Override
        protected ScheduledCommand<Change> nextScheduledCommand() {
            return timer(state().due(), new Expire());
        }

        @Override
        protected String read(String id) {
            return "" + state().due().containsKey(id);
        }
    }

    private static UpgradeCheck<Change, String> check(Supplier<? extends StateMachine> next) {
        return UpgradeCheck.of(next, CODECS)
                .commands(new Book("a"), new Book("b"), new Star("a"), new Cancel("b"))
                .queries("a", "b");
    }

    private static AbstractThrowableAssert<?, ?> assertFails(
            Supplier<? extends StateMachine> next) {
        return assertThatThrownBy(() -> check(next).rollFrom(Previous::new))
                .isInstanceOf(AssertionError.class);
    }

    @Test
    void permittedChangeRollsForwardAndBack() {
        List<Change> applied = new ArrayList<>();
        NavigableSet<Long> indexes = new TreeSet<>();
        AtomicLong lastInNext = new AtomicLong();
        check(
                        () ->
                                new Next() {
                                    @Override
                                    protected String apply(
                                            Change change, Command entry, EventSink events) {
                                        lastInNext.accumulateAndGet(
                                                entry.position().index(), Math::max);
                                        return super.apply(change, entry, events);
                                    }

                                    @Override
                                    void after(Change change, EventSink events) {
                                        applied.add(change);
                                    }
                                })
                .rollFrom(
                        () ->
                                new Previous() {
                                    @Override
                                    protected String apply(
                                            OldChange change, Command entry, EventSink events) {
                                        indexes.add(entry.position().index());
                                        return super.apply(change, entry, events);
                                    }
                                });
        assertThat(indexes.last())
                .as("commands run after the rollback")
                .isGreaterThan(lastInNext.get());
        assertThat(applied).contains(new Book("a"), new Expire()).doesNotContain(new Star("a"));
    }

    @Test
    void changedEffectIsNamedByItsPathAlthoughTheTypesDiffer() {
        assertFails(
                        () ->
                                new Next() {
                                    @Override
                                    void after(Change change, EventSink events) {
                                        state().due()
                                                .replaceAll((id, millis) -> millis / 1000 * 1000);
                                    }
                                })
                .hasMessageStartingWith("upgrading n1: the state of the next release on n1 is not")
                .hasMessageContaining("OldState.due[\"a\"]");
    }

    @Test
    void changedEffectOfATimerIsFound() {
        assertFails(
                        () ->
                                new Next() {
                                    @Override
                                    void after(Change change, EventSink events) {
                                        setState(new State(state().due(), 0, state().starred()));
                                    }
                                })
                .hasMessageContaining("OldState.expired");
    }

    @Test
    void changedEventIsFound() {
        assertFails(
                        () ->
                                new Next() {
                                    @Override
                                    void after(Change change, EventSink events) {
                                        events.publish("changes", Payload.EMPTY);
                                    }
                                })
                .hasMessageContaining("publishes different events in the next release");
    }

    @Test
    void rewordedResultNeedsConsent() {
        Supplier<Next> reworded =
                () ->
                        new Next() {
                            @Override
                            protected String apply(Change change, Command entry, EventSink events) {
                                return super.apply(change, entry, events) + "!";
                            }
                        };
        assertFails(reworded)
                .hasMessageContaining("has a different result in the next release")
                .hasMessageContaining("allowResultChange");
        check(reworded).allowResultChange().rollFrom(Previous::new);
    }

    @Test
    void snapshotThatThePreviousReleaseCannotReadIsFound() {
        assertFails(
                        () ->
                                new Next() {
                                    @Override
                                    void after(Change change, EventSink events) {
                                        state().starred().add("too early");
                                    }
                                })
                .hasMessageStartingWith(
                        "upgrading n1: the previous release cannot read a snapshot of the next release")
                .hasMessageContaining("starred");
    }

    @Test
    void snapshotThatTheNextReleaseCannotReadIsFound() {
        assertFails(
                        () ->
                                new Next() {
                                    @Override
                                    public void restore(DataInputStream in) throws IOException {
                                        throw new IOException("unknown version");
                                    }
                                })
                .hasMessageContaining(
                        "the next release cannot read a snapshot of the previous release")
                .hasMessageContaining("unknown version");
    }

    /** The last sample removes that booking anyway, so the end of a round shows nothing. */
    @Test
    void writeThatARestoreLosesIsFound() {
        Supplier<Next> lossy =
                () ->
                        new Next() {
                            @Override
                            public void restore(DataInputStream in) throws IOException {
                                super.restore(in);
                                state().due().remove("b");
                            }
                        };
        assertFails(lossy)
                .hasMessageContaining("an acknowledged write is lost")
                .hasMessageContaining("OldState.due[\"b\"]");
        assertThatThrownBy(
                        () ->
                                UpgradeCheck.of(lossy, CODECS)
                                        .commands(new Book("b"))
                                        .rollFrom(() -> new Opaque(new Previous())))
                .hasMessageContaining("an acknowledged write is lost");
    }

    @Test
    void haltIsReportedWithItsCause() {
        assertFails(
                        () ->
                                new Next() {
                                    @Override
                                    void after(Change change, EventSink events) {
                                        throw new IllegalStateException("a bug");
                                    }
                                })
                .hasMessageStartingWith("upgrading n1: the next release halted on n1")
                .hasMessageContaining("a bug");
    }

    @Test
    void newCommandThatIsNotHeldBackIsFound() {
        assertThatThrownBy(
                        () ->
                                check(() -> new Opaque(new Next()))
                                        .rollFrom(() -> new Opaque(new Previous())))
                .hasMessageStartingWith(
                        "upgrading n1: the previous release cannot apply a committed command")
                .hasMessageContaining("Star");
    }

    @Test
    void stricterValidationAndTimestampedSnapshotsAreNoFailure() {
        Supplier<StateMachine> stricter =
                () ->
                        new Next() {
                            @Override
                            protected void validateProposed(Change change) {
                                if (change.equals(new Book("b"))) {
                                    throw new IllegalArgumentException("no longer allowed");
                                }
                            }
                        };
        UpgradeCheck.of(() -> new Stamping(stricter.get()), CODECS)
                .commands(new Book("a"), new Book("b"))
                .rollFrom(() -> new Stamping(new Previous()));
    }

    @Test
    void samplesThatCheckNothingAreRefused() {
        assertThatThrownBy(() -> UpgradeCheck.of(Next::new, CODECS).rollFrom(Previous::new))
                .isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(
                        () ->
                                UpgradeCheck.of(Next::new, CODECS)
                                        .commands(new Star("a"))
                                        .rollFrom(Previous::new))
                .hasMessageContaining("refused every sample");
    }

    /** Has no schema, and does not show that its state is JSON. */
    private static class Opaque extends ForwardingMachine {
        private final StateMachine machine;

        Opaque(StateMachine machine) {
            this.machine = machine;
        }

        @Override
        protected StateMachine delegate() {
            return machine;
        }

        @Override
        public CommandSchema commandSchema() {
            return null;
        }
    }

    /** No two of its snapshots are alike. */
    private static final class Stamping extends Opaque {
        Stamping(StateMachine machine) {
            super(machine);
        }

        @Override
        public SnapshotSource snapshot() {
            SnapshotSource source = super.snapshot();
            return out -> {
                out.writeUTF(System.nanoTime() + " ");
                source.writeTo(out);
            };
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            String unusedTime = in.readUTF();
            super.restore(in);
        }
    }
}
