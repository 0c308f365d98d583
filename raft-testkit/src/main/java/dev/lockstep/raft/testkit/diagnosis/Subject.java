package dev.lockstep.raft.testkit.diagnosis;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.machine.Faithfulness;
import dev.lockstep.raft.testkit.machine.OwnedMachines;
import dev.lockstep.raft.testkit.machine.UndeclaredTables;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The state machine under test. Creates its instances for one run and records what they did. */
public final class Subject implements AutoCloseable {
    private final Supplier<? extends StateMachine> factory;
    private final OwnedMachines machines;
    private final StateComparison comparison;
    private final Set<Long> snapshotIndexes = new TreeSet<>();
    private @Nullable MachineException firstException;

    /** The commands that an instance has named as its next scheduled one. */
    private final Set<Payload> scheduled = new HashSet<>();

    private BiConsumer<Payload, Payload> scheduledListener = (command, result) -> {};
    private long highestAppliedIndex;

    public Subject(Supplier<? extends StateMachine> factory, StateComparison comparison) {
        this.factory = factory;
        this.machines = new OwnedMachines(factory);
        this.comparison = comparison;
    }

    /** Creates a state machine for a replica. */
    public StateMachine newMachine() {
        return after(List.of());
    }

    /**
     * Passes each command that has been scheduled to the listener, with its result, when the first
     * replica applies it.
     */
    public void onScheduledCommand(BiConsumer<Payload, Payload> listener) {
        scheduledListener = listener;
    }

    /**
     * Checks that no call threw, that only commands change the state, that snapshots preserve it,
     * and that the states are equal.
     *
     * @param replicas results of {@link #newMachine} that have applied the whole log, by node
     * @throws AssertionError if the states differ
     */
    public void check(
            List<Command> log, List<Payload> queries, Map<String, StateMachine> replicas) {
        if (firstException != null) {
            throw firstException;
        }
        Instance fresh = after(log);
        Payload snapshot = fresh.save();
        if (comparison.snapshots()) {
            Clocks.awaitTick();
            Payload other = after(log).save();
            if (!Values.isPermutation(snapshot, other)) {
                throw new AssertionError(
                        "the snapshots of two instances differ after the same commands"
                                + Values.difference("first", snapshot, "second", other));
            }
        }
        Object expected = view(fresh);
        replicas.forEach(
                (node, replica) -> {
                    Object actual = view((Instance) replica);
                    if (!Objects.deepEquals(expected, actual)) {
                        throw new AssertionError(
                                "the states differ after the same commands"
                                        + Values.difference(
                                                "new instance", expected, node, actual));
                    }
                    Object deadline = Trials.deadline((Instance) replica);
                    if (!deadline.equals(Trials.deadline(fresh))) {
                        throw new AssertionError(
                                "the next scheduled commands differ after the same"
                                        + " commands. Compute the deadline from the state alone"
                                        + Values.difference(
                                                "new instance",
                                                Trials.deadline(fresh),
                                                node,
                                                deadline));
                    }
                });
        UndeclaredTables.requireNone(fresh.machine());
        // The spot checks need about twenty instances, too many if each opens a database.
        if (fresh.machine() instanceof DurableStateMachine) {
            return;
        }
        try (Subject experiments = forExperiments()) {
            spotCheck(new Trials(experiments, log, queries, snapshotIndexes), snapshot.size());
        }
        Faithfulness.require(fresh.machine());
    }

    private static void spotCheck(Trials trials, int snapshotBytes) {
        Finding sideEffect = SideEffectExperiments.spotCheck(trials, snapshotBytes);
        if (sideEffect != null) {
            throw new AssertionError(sideEffect.text(), sideEffect.thrown());
        }
        if (!new SnapshotExperiments(trials).passesSpotCheck()) {
            throw new AssertionError(
                    "an instance restored from a snapshot differs from one that applied the log");
        }
    }

    /** Returns the bug that experiments with a failed run's commands and queries show, or null. */
    public @Nullable Finding diagnose(List<Command> log, List<Payload> queries) {
        try (Subject experiments = forExperiments()) {
            Finding found =
                    new Diagnosis(new Trials(experiments, log, queries, snapshotIndexes)).find();
            return found == null && firstException != null ? firstException.finding() : found;
        }
    }

    /** Closes the state machines of the run. {@link #diagnose} still works afterwards. */
    @Override
    public void close() {
        machines.close();
    }

    void release(Instance instance) {
        machines.release(instance.machine());
    }

    /** The experiments get their own subject, so that they do not add to this run's record. */
    private Subject forExperiments() {
        return new Subject(factory, comparison);
    }

    Instance after(List<Command> commands) {
        Instance instance = new Instance(this, machines.get());
        instance.applyAll(commands);
        return instance;
    }

    @Nullable Object view(Instance instance) {
        Function<StateMachine, ?> view = comparison.view();
        return view == null ? null : view.apply(instance.machine());
    }

    boolean comparesSnapshots() {
        return comparison.snapshots();
    }

    void snapshotOrRestoreAt(long index) {
        snapshotIndexes.add(index);
    }

    void scheduled(Payload command) {
        scheduled.add(command);
    }

    void applied(Command command, Payload result) {
        if (command.position().index() > highestAppliedIndex) {
            highestAppliedIndex = command.position().index();
            if (scheduled.contains(command.payload())) {
                scheduledListener.accept(command.payload(), result);
            }
        }
    }

    void threw(MachineException exception) {
        if (firstException == null) {
            firstException = exception;
        }
    }
}
