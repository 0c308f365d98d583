package dev.lockstep.raft.testkit.application;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.check.Operation;
import dev.lockstep.raft.testkit.check.Verdict;
import dev.lockstep.raft.testkit.diagnosis.Finding;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The application under test: its state machine, its client operations and the check of their
 * results.
 *
 * @param <I> the operation type
 * @param <O> the result type
 */
public interface Application<I, O> {
    /** Creates a state machine in its initial state. */
    StateMachine machine();

    /** Draws a client's next operation. */
    I draw(SeededRandom random);

    /** Draws a command for a burst of proposals, most of which end with an unknown outcome. */
    default I drawForFlood(SeededRandom random) {
        return draw(random);
    }

    boolean isRead(I input);

    /** Encodes an operation; {@code id} is unique to each call. */
    Payload encode(long id, I input);

    O decode(I input, Payload answer);

    /** Returns the queries that all replicas must answer identically at the end of a run. */
    List<Payload> finalQueries();

    Verdict check(List<Operation<I, O>> history);

    /** Returns the operations that explain a violation, the offending one first. */
    List<Operation<I, O>> counterexample(List<Operation<I, O>> history);

    /** Makes further checks of the replicas, given by node, after they have applied the log. */
    default void checkStates(List<Command> log, Map<String, StateMachine> replicas) {}

    /** Receives a command that the state machine has scheduled, when it is first applied. */
    interface ScheduledListener<I, O> {
        void applied(Payload command, I input, O output);
    }

    /** Sets the listener for scheduled commands, which are operations of no client. */
    default void onScheduledCommand(ScheduledListener<I, O> listener) {}

    /** Closes the state machines after a run. Only {@link #diagnose} may follow. */
    default void closeMachines() {}

    /** Returns the bug in the state machine that explains a failed run, or null. */
    default @Nullable Finding diagnose(List<Command> log) {
        return null;
    }
}
