package dev.lockstep.raft.testkit.upgrade;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.runtime.plugin.Wrappers;
import dev.lockstep.raft.runtime.request.LenientCodec;
import dev.lockstep.raft.spi.CommandSchema;
import dev.lockstep.raft.spi.ComparableState;
import dev.lockstep.raft.testkit.diagnosis.Output;
import dev.lockstep.raft.testkit.diagnosis.Values;
import dev.lockstep.raft.testkit.machine.Faithfulness;
import dev.lockstep.raft.testkit.machine.OwnedMachines;
import dev.lockstep.raft.testkit.machine.UndeclaredTables;
import dev.lockstep.raft.testkit.upgrade.Recording.Call;
import java.util.List;
import java.util.Optional;

/**
 * Compares the current code with one recording, along both paths by which a replica recovers:
 * replaying the log, and restoring the snapshot.
 *
 * @param comparesValues whether the values in stored bytes are compared, in addition to behavior
 * @param comparesResults whether the results of commands and queries are compared
 */
record Verification(
        Recording recording,
        OwnedMachines machines,
        Codecs<?, ?, ?> codecs,
        boolean comparesValues,
        boolean comparesResults) {
    private static final String REPLAYED = "after replaying the commands";
    private static final String RESTORED = "after restoring the snapshot";
    private static final String NEW_EFFECT =
            "\n  If an existing command has a new effect, undo that and add a new"
                    + " command: replicas would diverge. Call allowFormatChange only if the stored"
                    + " format alone changed, because it also turns off the check for divergence.";
    private static final String NEW_RESULT =
            "\n  If only the result has changed, and on purpose, call allowResultChange().";
    private static final String ONLY_BYTES =
            "\n  Only its snapshot shows this store's state. If the bytes vary for equal"
                    + " states, add queries(), or implement stateHash or ComparableState.";

    /**
     * Throws an {@link AssertionError} at the first difference.
     *
     * @return the description of the current results, which is empty if there is none
     */
    String run() {
        Replica replayed = new Replica(machines);
        apply(replayed, recording.before(), "in a new instance");
        boolean byBytes = comparesValues && snapshotShowsState(replayed);
        checkAtSnapshotIndex(replayed, byBytes, REPLAYED);

        Replica restored = new Replica(machines);
        restored.restore(recording.snapshot(), recording.before().size());
        checkAtSnapshotIndex(restored, byBytes, RESTORED);
        Optional<String> atSnapshot = stateDifference(replayed, restored, byBytes);

        apply(replayed, recording.after(), REPLAYED);
        apply(restored, recording.after(), RESTORED);
        // State that no snapshot holds shows only in the effect of later commands.
        Optional<String> found = atSnapshot.or(() -> stateDifference(replayed, restored, byBytes));
        if (found.isPresent()) {
            throw new AssertionError(
                    "replaying the commands and restoring the snapshot give different states, so"
                            + " replicas would diverge"
                            + found.get());
        }
        UndeclaredTables.requireNone(replayed.machine());
        if (!replayed.isDurable()) {
            Faithfulness.require(replayed.machine());
        }
        Formats formats = new Formats(replayed.machine(), codecs);
        formats.requireCompatible(recording.formats(), !comparesValues);
        return Formats.ofResults(formats.descriptions());
    }

    /**
     * Returns whether snapshots show the state. A store's bytes count if they are reproducible
     * data, or if nothing else shows its state.
     */
    private boolean snapshotShowsState(Replica replayed) {
        if (!replayed.isDurable()
                || (!replayed.comparesItself() && recording.queries().isEmpty())) {
            return true;
        }
        if (replayed.snapshotHoldsFiles()) {
            return false;
        }
        try (Replica twin = new Replica(machines)) {
            recording.before().forEach(command -> twin.apply(command.input()));
            Payload snapshot = replayed.snapshot();
            return StoredValues.same(snapshot, twin.snapshot())
                    && snapshot.equals(replayed.snapshot());
        }
    }

    private Optional<String> stateDifference(Replica replayed, Replica restored, boolean byBytes) {
        if (!comparesValues) {
            return Optional.empty();
        }
        if (byBytes) {
            Payload fromLog = replayed.snapshot();
            Payload fromSnapshot = restored.snapshot();
            return StoredValues.same(fromLog, fromSnapshot)
                    ? Optional.empty()
                    : Optional.of(Values.difference("replayed", fromLog, "restored", fromSnapshot));
        }
        if (Wrappers.has(replayed.machine(), ComparableState.class)) {
            ComparableState.Difference found =
                    Wrappers.firstDifference(replayed.machine(), restored.machine());
            if (found != null) {
                return Optional.of(
                        ": "
                                + found.path()
                                + Values.difference(
                                        "replayed", found.value(), "restored", found.otherValue())
                                + NEW_EFFECT);
            }
        }
        return replayed.hashes().equals(restored.hashes())
                ? Optional.empty()
                : Optional.of(": the state hashes differ" + NEW_EFFECT);
    }

    private void checkAtSnapshotIndex(Replica replica, boolean byBytes, String when) {
        for (Call query : recording.queries()) {
            compare("query", query, replica.query(query.input()), when);
        }
        Payload snapshot = replica.snapshot(); // must work, even if its bytes tell nothing
        if (byBytes) {
            try {
                requireValues("the state " + when, recording.snapshot(), snapshot);
            } catch (AssertionError e) {
                throw replica.isDurable()
                                && recording.queries().isEmpty()
                                && !replica.comparesItself()
                        ? new AssertionError(e.getMessage() + ONLY_BYTES, e)
                        : e;
            }
        }
    }

    private void apply(Replica replica, List<Call> commands, String when) {
        for (Call command : commands) {
            Output output = replica.apply(command.input());
            requireValues(
                    "a decoded command",
                    command.input(),
                    rewrite(codecs.commands(), command.input()));
            compare("command", command, output, when);
        }
    }

    private void compare(String kind, Call call, Output actual, String when) {
        String name = kind + " " + Values.show(call.input());
        Output recorded = call.output();
        if (comparesResults && !recorded.result().equals(actual.result())) {
            // A result type may have gained a field, which changes the bytes but not the meaning.
            if (!meansTheSame(codecs.results(), recorded.result(), actual.result())) {
                throw new AssertionError(
                        name
                                + " has a different result "
                                + when
                                + difference(recorded.result(), actual.result())
                                + NEW_RESULT);
            }
            requireValues("the result of " + name, recorded.result(), actual.result());
        }
        if (!recorded.events().equals(actual.events())) {
            throw new AssertionError(
                    name
                            + " publishes different events "
                            + when
                            + difference(recorded.shownEvents(), actual.shownEvents()));
        }
    }

    private void requireValues(String subject, Payload recorded, Payload actual) {
        Optional<String> lost =
                comparesValues ? StoredValues.lost(recorded, actual) : Optional.empty();
        if (lost.isPresent()) {
            throw new AssertionError(
                    subject
                            + " does not keep the recorded data: "
                            + lost.get()
                            + difference(recorded, actual)
                            + NEW_EFFECT);
        }
    }

    /**
     * Returns whether a result only has gained components since it was recorded, or the order that
     * an earlier version of Lockstep dropped.
     */
    static boolean meansTheSame(Codec<?> codec, Payload recorded, Payload actual) {
        Payload normal = normalize(codec, recorded);
        if (normal.equals(actual)) {
            return true;
        }
        boolean hadOwnOrder = recorded.size() == actual.size() && !normal.equals(recorded);
        return codec instanceof LenientCodec<?>
                && !hadOwnOrder
                && normal.equals(normalize(codec, actual));
    }

    /** Rewrites a result as a row would keep it, and fails on a component that a codec may skip. */
    @SuppressWarnings("unchecked") // a lenient codec's strict form has the same type
    private static <T> Payload normalize(Codec<T> codec, Payload result) {
        return Replica.call(
                "the codec of " + Values.show(result),
                () -> {
                    CommandSchema schema = codec.commandSchema();
                    if (schema != null) {
                        schema.decode(result);
                    }
                    if (codec instanceof LenientCodec<?> lenient) {
                        Codec<T> rows = (Codec<T>) lenient.forRows();
                        return codec.encode(rows.decode(result));
                    }
                    return rewrite(codec, result);
                });
    }

    static <T> Payload rewrite(Codec<T> codec, Payload payload) {
        return Replica.call(
                "the codec of " + Values.show(payload), () -> codec.encode(codec.decode(payload)));
    }

    private static String difference(Object recorded, Object actual) {
        return Values.difference("recorded", recorded, "now", actual);
    }
}
