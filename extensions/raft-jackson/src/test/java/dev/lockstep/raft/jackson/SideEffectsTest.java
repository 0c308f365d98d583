package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.QuotaUse;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.PreparedQuery;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateHasher;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.RaftSimulation;
import dev.lockstep.raft.testkit.diagnosis.StateComparison;
import dev.lockstep.raft.testkit.diagnosis.Subject;
import dev.lockstep.raft.testkit.machine.ForwardingMachine;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The simulator names a method that must only read, but changes the state. */
class SideEffectsTest {
    private static final Codecs<Integer, String, Integer> CODECS =
            JsonCodecs.of(Integer.class, String.class, Integer.class);
    private static final List<Payload> QUERIES = List.of(CODECS.queries().encode("count"));
    private static final List<Command> LOG =
            IntStream.rangeClosed(1, 40)
                    .mapToObj(
                            i -> new Command(new LogPosition(1, i), i, CODECS.commands().encode(i)))
                    .toList();

    record State(Map<String, Boolean> live) {}

    /** One method drops cancelled jobs early. The next command would too, so no result changes. */
    private static class Jobs extends JsonStateMachine<State, Integer, String, Integer> {
        private final String culprit;

        @SuppressWarnings("UnusedVariable") // it stands for a metric
        private int calls;

        Jobs(String culprit) {
            super(CODECS, State.class, new State(Map.of()));
            this.culprit = culprit;
        }

        void called(String method) {
            calls++; // a metric is no state
            if (method.equals(culprit)) {
                state().live().values().removeIf(live -> !live);
            }
        }

        @Override
        protected Integer apply(Integer job, Command entry, EventSink events) {
            state().live().values().removeIf(live -> !live);
            state().live().put("j" + job, job % 19 != 7);
            return count();
        }

        int count() {
            return (int) state().live().values().stream().filter(live -> live).count();
        }

        @Override
        protected Integer read(String query) {
            called("read()");
            return count();
        }

        @Override
        protected PreparedQuery<Integer> prepareRead(String query) {
            int count = count();
            return () -> {
                called("prepareRead() or its result");
                return count;
            };
        }

        @Override
        protected ScheduledCommand<Integer> nextScheduledCommand() {
            called("nextScheduledCommand()");
            return null;
        }

        @Override
        protected void validateProposed(Integer job) {
            called("validateProposed()");
            if (job % 2 == 0) {
                throw new IllegalArgumentException("a refusal is no change");
            }
        }

        @Override
        public boolean isEssential(Payload command) {
            called("isEssential()");
            return false;
        }

        @Override
        public boolean isUpkeep(Payload command) {
            called("isUpkeep()");
            return false;
        }

        @Override
        public Map<String, QuotaUse> quotas() {
            called("quotas()");
            return Map.of();
        }

        @Override
        public OptionalLong stateHash() {
            called("stateHash()");
            return OptionalLong.empty();
        }

        @Override
        public StateHasher stateHasher() {
            return new StateHasher() {
                @Override
                public long scheme() {
                    return 1;
                }

                @Override
                public LongSupplier capture() {
                    called("the hasher of stateHasher()");
                    long hash = state().hashCode();
                    return () -> hash;
                }
            };
        }

        @Override
        public SnapshotSource snapshot() {
            called("taking a snapshot");
            return super.snapshot();
        }
    }

    private static Subject subject(Supplier<StateMachine> factory) {
        return new Subject(factory, StateComparison.NONE);
    }

    /** Hides that the state is JSON. */
    private static StateMachine opaque(StateMachine machine) {
        return new ForwardingMachine() {
            @Override
            protected StateMachine delegate() {
                return machine;
            }
        };
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "read()",
                "prepareRead() or its result",
                "nextScheduledCommand()",
                "validateProposed()",
                "isEssential()",
                "isUpkeep()",
                "quotas()",
                "stateHash()",
                "the hasher of stateHasher()",
                "taking a snapshot"
            })
    void runThatPassedByLuckFailsWithTheMethodAndThePath(String method) {
        assertThatThrownBy(() -> subject(() -> new Jobs(method)).check(LOG, QUERIES, Map.of()))
                .hasMessageStartingWith(method + " changes the state")
                .hasMessageContaining("after command \"7\" at index 7\n  State.live[\"j7\"]\n");
    }

    @Test
    void changeOfAnotherKindOfStateShowsInItsHash() {
        assertThat(
                        subject(() -> opaque(new Jobs("nextScheduledCommand()")))
                                .diagnose(LOG, QUERIES)
                                .text())
                .startsWith("nextScheduledPayload() changes the state")
                .contains("the hash of stateHasher()");
    }

    @Test
    void changeOfAFieldShowsInALaterResult() {
        Supplier<StateMachine> factory =
                () ->
                        new Jobs("") {
                            private int validated;

                            @Override
                            protected void validateProposed(Integer job) {
                                validated = job;
                            }

                            @Override
                            protected Integer apply(Integer job, Command entry, EventSink events) {
                                return validated;
                            }
                        };
        assertThatThrownBy(() -> subject(factory).check(LOG, QUERIES, Map.of()))
                .hasMessageStartingWith("validateProposed() changes the state");
    }

    @Test
    void metricsAndRefusalsAreNoChange() {
        for (Supplier<StateMachine> correct :
                List.<Supplier<StateMachine>>of(() -> new Jobs(""), () -> opaque(new Jobs("")))) {
            Subject subject = new Subject(correct, new StateComparison(null, true));
            subject.check(LOG, QUERIES, Map.of());
        }
        assertThat(subject(() -> new Jobs("")).diagnose(LOG, QUERIES)).isNull();
    }

    @Test
    void nondeterministicCommandIsNotBlamedOnAnotherMethod() {
        Supplier<StateMachine> factory =
                () ->
                        new Jobs("") {
                            @Override
                            protected Integer apply(Integer job, Command entry, EventSink events) {
                                state().live().put("j" + System.identityHashCode(this), true);
                                return 0;
                            }
                        };
        assertThat(subject(factory).diagnose(LOG, QUERIES).text())
                .startsWith("the state's hash differs between new instances");
    }

    @Tag("slow")
    @Test
    void simulationNamesTheMethod() {
        assertThatThrownBy(
                        () ->
                                RaftSimulation.of(() -> new Jobs("nextScheduledCommand()"))
                                        .commands(CODECS, random -> 1 + 2 * random.nextInt(9))
                                        .only()
                                        .run(1))
                .hasMessageStartingWith("seed 1: nextScheduledCommand() changes the state")
                .hasMessageContaining("State.live[\"j7\"]");
    }
}
