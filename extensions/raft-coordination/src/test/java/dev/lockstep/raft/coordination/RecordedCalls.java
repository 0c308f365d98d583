package dev.lockstep.raft.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.simulation.CoordinationSimulation;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.testkit.check.LinearizabilityChecker;
import dev.lockstep.raft.testkit.check.Model;
import dev.lockstep.raft.testkit.check.Verdict;
import dev.lockstep.raft.testkit.workload.History;
import java.util.function.Function;
import java.util.function.Supplier;

/** Records simulated calls with their sequential specifications, and checks linearizability. */
final class RecordedCalls<S> {
    private final CoordinationSimulation simulation;
    private final History<Call<S>, Object> history = new History<>();

    /** What a call returns in a state, and the state that it leaves; null for a read. */
    private record Call<S>(String text, Function<S, ?> result, Function<S, S> next) {
        @Override
        public String toString() {
            return text;
        }
    }

    RecordedCalls(CoordinationSimulation simulation) {
        this.simulation = simulation;
    }

    void read(int client, String text, Supplier<?> actual, Function<S, ?> expected) {
        write(client, text, actual, expected, null);
    }

    void write(
            int client,
            String text,
            Supplier<?> actual,
            Function<S, ?> expected,
            Function<S, S> next) {
        var pending = history.invoke(client, new Call<>(text, expected, next), simulation.now());
        try {
            pending.ok(actual.get(), simulation.now());
        } catch (NotDone e) {
            pending.failed(simulation.now());
        } catch (OutcomeUnknown e) {
            pending.unknown(simulation.now());
        }
    }

    void assertLinearizable(S initial) {
        Model<S, Call<S>, Object> model =
                new Model<>() {
                    @Override
                    public S initial() {
                        return initial;
                    }

                    @Override
                    public S step(S state, Call<S> call, Object output) {
                        if (output != null && !output.equals(call.result().apply(state))) {
                            return null;
                        }
                        return readOnly(call) ? state : call.next().apply(state);
                    }

                    @Override
                    public boolean readOnly(Call<S> call) {
                        return call.next() == null;
                    }
                };
        Verdict verdict = new LinearizabilityChecker<>(model).check(history.operations());
        assertThat(verdict.isLinearizable()).as(verdict.explanation()).isTrue();
        assertThat(history.operations())
                .filteredOn(call -> call.output() != null)
                .hasSizeGreaterThan(30);
    }
}
