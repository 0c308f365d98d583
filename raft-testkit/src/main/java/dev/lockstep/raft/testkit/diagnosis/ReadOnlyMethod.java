package dev.lockstep.raft.testkit.diagnosis;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.TypedStateMachine;
import dev.lockstep.raft.runtime.plugin.Wrappers;
import dev.lockstep.raft.spi.PreparedQuery;
import dev.lockstep.raft.spi.StateMachine;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** The methods that must not change the state, because replicas call them at different times. */
enum ReadOnlyMethod {
    QUERY("query()", "read()", Input.QUERY, "A query runs on one replica only", Instance::query),
    PREPARED_QUERY(
            "prepareQuery() or its result",
            "prepareRead() or its result",
            Input.QUERY,
            "A query runs on one replica only",
            ReadOnlyMethod::prepareAndRun),
    SCHEDULE(
            "nextScheduledPayload()",
            "nextScheduledCommand()",
            "Only the leader calls it",
            Instance::nextScheduledPayload),
    VALIDATION(
            "validateProposal()",
            "validateProposed()",
            Input.COMMAND,
            "It runs only where a command is proposed, and on any thread",
            Instance::validateProposal),
    ESSENTIAL(
            "isEssential()",
            "isEssential()",
            Input.COMMAND,
            "It runs only where a command is proposed, and on any thread",
            Instance::isEssential),
    UPKEEP(
            "isUpkeep()",
            "isUpkeep()",
            Input.COMMAND,
            "It runs only for some commands, and on any thread",
            Instance::isUpkeep),
    QUOTAS("quotas()", "quotas()", "It runs at any time, and on any thread", Instance::quotas),
    HASH(
            "stateHash()",
            "stateHash()",
            "Replicas hash their states at different times",
            Instance::stateHash),
    HASHER(
            "the hasher of stateHasher()",
            "the hasher of stateHasher()",
            "Replicas hash their states at different times",
            ReadOnlyMethod::hash),
    SNAPSHOT(
            "taking a snapshot",
            "taking a snapshot",
            "Replicas call snapshot() and writeTo() at different times",
            Instance::save);

    enum Input {
        NONE,
        QUERY,
        COMMAND
    }

    final Input input;
    private final String plainName;
    private final String typedName;
    private final String reason;

    @SuppressWarnings("ImmutableEnumChecker") // these functions have no state
    private final BiConsumer<Instance, Payload> call;

    ReadOnlyMethod(String plainName, String typedName, String reason, Consumer<Instance> call) {
        this(plainName, typedName, Input.NONE, reason, (instance, unused) -> call.accept(instance));
    }

    ReadOnlyMethod(
            String plainName,
            String typedName,
            Input input,
            String reason,
            BiConsumer<Instance, Payload> call) {
        this.plainName = plainName;
        this.typedName = typedName;
        this.input = input;
        this.reason = reason;
        this.call = call;
    }

    void call(Instance instance, Payload argument) {
        try {
            call.accept(instance, argument);
        } catch (RuntimeException refused) {
            // A host survives an exception from each of these methods. Only the state counts.
        }
    }

    /** Returns whether a call can take time in proportion to the whole state. */
    boolean readsWholeState() {
        return this == HASH || this == HASHER || this == SNAPSHOT;
    }

    /** States the bug, with the name that the application's class uses for this method. */
    String cause(StateMachine machine) {
        return (Wrappers.has(machine, TypedStateMachine.class) ? typedName : plainName)
                + " changes the state. "
                + reason
                + "; change the state in apply().";
    }

    private static void prepareAndRun(Instance instance, Payload query) {
        PreparedQuery<Payload> prepared = instance.prepareQuery(query);
        if (prepared != null) {
            try {
                prepared.run();
            } catch (Exception refused) {
                // This fails only the read.
            } finally {
                prepared.close();
            }
        }
    }

    private static void hash(Instance instance) {
        Object unused = Trials.hasherResult(instance);
    }
}
