package dev.lockstep.raft.testkit;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.check.Model;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Configures and runs simulations of an application's state machine. Obtain an instance from {@link
 * RaftSimulation#of}. Instances are immutable: every method except {@link #run} returns a copy.
 *
 * <p>The state machine must be deterministic. All replicas must return the same bytes for the
 * command at a given index, and a new instance that applies the same log must return the same
 * command and query results. The simulator also checks that log order explains every client's
 * results and agrees with real-time order. This proves linearizability without a model of the
 * application.
 */
public final class SimulationOf {
    private static final int SHRINK_SECONDS = 10;

    private final Supplier<? extends StateMachine> machine;
    private final @Nullable Function<SeededRandom, Payload> commands;
    private final @Nullable Function<SeededRandom, Payload> questions;
    private final @Nullable Model<?, Payload, Payload> model;
    private final Function<SeededRandom, FaultPlan> plan;
    private final @Nullable Set<Integer> only;

    SimulationOf(Supplier<? extends StateMachine> machine) {
        this(machine, null, null, null, FaultPlan::of, null);
    }

    private SimulationOf(
            Supplier<? extends StateMachine> machine,
            @Nullable Function<SeededRandom, Payload> commands,
            @Nullable Function<SeededRandom, Payload> questions,
            @Nullable Model<?, Payload, Payload> model,
            Function<SeededRandom, FaultPlan> plan,
            @Nullable Set<Integer> only) {
        this.machine = machine;
        this.commands = commands;
        this.questions = questions;
        this.model = model;
        this.plan = plan;
        this.only = only;
    }

    /** Sets the command generator, which must depend only on the random stream passed to it. */
    public SimulationOf commands(Function<SeededRandom, Payload> source) {
        return new SimulationOf(machine, source, questions, model, plan, only);
    }

    /** Sets the query generator. Without one, clients do not read. */
    public SimulationOf questions(Function<SeededRandom, Payload> source) {
        return new SimulationOf(machine, commands, source, model, plan, only);
    }

    /**
     * Sets a model, written independently of the state machine, against which the client history is
     * also checked.
     */
    public SimulationOf like(Model<?, Payload, Payload> correct) {
        return new SimulationOf(machine, commands, questions, correct, plan, only);
    }

    /** Sets the plan for every run instead of deriving it from the seed. */
    public SimulationOf in(FaultPlan world) {
        return new SimulationOf(machine, commands, questions, model, seed -> world, only);
    }

    /** Restricts a run to the faults with the given numbers, as listed in a failure message. */
    public SimulationOf only(Integer... faults) {
        return new SimulationOf(machine, commands, questions, model, plan, Set.of(faults));
    }

    /**
     * Runs one seed on the calling thread. The same seed always produces the same run.
     *
     * @return the run's statistics
     * @throws SimulationFailure if the state machine or Lockstep fails a check; the message lists
     *     the faults and, unless {@link #only} was used, a reduced set that still fails
     * @throws IllegalStateException if {@link #commands} was not called
     */
    public SimulationReport run(long seed) {
        Function<SeededRandom, Payload> source = commands;
        if (source == null) {
            throw new IllegalStateException(
                    "the simulation has no command generator; call commands(...) before run(seed)");
        }
        RaftSimulation simulation =
                new RaftSimulation(
                        seed,
                        plan.apply(new SeededRandom(seed)),
                        () -> new UserApplication(machine, source, questions, model),
                        "run(" + seed + ")");
        if (only != null) {
            return simulation.only(only).run();
        }
        try {
            return simulation.run();
        } catch (SimulationFailure failure) {
            throw failure.shrunk(Shrinker.shrunk(simulation, failure, SHRINK_SECONDS));
        }
    }
}
