package dev.lockstep.raft.testkit.upgrade;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.diagnosis.Output;
import dev.lockstep.raft.testkit.diagnosis.Values;
import dev.lockstep.raft.testkit.upgrade.Recording.Call;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Compares the current code with one recording, along both paths by which a replica recovers:
 * replaying the log, and restoring the snapshot.
 *
 * @param comparesValues whether the values in stored bytes are compared, in addition to behavior
 * @param comparesResults whether the results of commands and queries are compared
 */
record Verification(
        Recording recording,
        Supplier<? extends StateMachine> factory,
        Codecs<?, ?, ?> codecs,
        boolean comparesValues,
        boolean comparesResults) {

    /** Throws an {@link AssertionError} at the first difference. */
    void run() {
        StateMachine machine = factory.get();
        Replica replayed = new Replica(machine);
        apply(replayed, recording.before(), "in a new instance");
        Payload fromLog = continueFromSnapshotIndex(replayed, "after replaying the commands");

        Replica restored = new Replica(factory.get());
        restored.restore(recording.snapshot(), recording.before().size());
        Payload fromSnapshot = continueFromSnapshotIndex(restored, "after restoring the snapshot");

        if (comparesValues) {
            requireSameState(fromLog, fromSnapshot);
            // State that no snapshot holds shows only in the effect of later commands.
            requireSameState(replayed.snapshot(), restored.snapshot());
        }
        new Formats(machine, codecs).requireCompatible(recording.formats(), !comparesValues);
    }

    private static void requireSameState(Payload fromLog, Payload fromSnapshot) {
        if (!StoredValues.same(fromLog, fromSnapshot)) {
            throw new AssertionError(
                    "replaying the commands and restoring the snapshot give different states, so"
                            + " replicas would diverge"
                            + Values.difference("replayed", fromLog, "restored", fromSnapshot));
        }
    }

    /** Checks the state and the remaining commands, and returns the state before those commands. */
    private Payload continueFromSnapshotIndex(Replica replica, String when) {
        for (Call query : recording.queries()) {
            compare("query", query, replica.query(query.input()), when);
        }
        Payload snapshot = replica.snapshot();
        requireValues("the state " + when, recording.snapshot(), snapshot);
        apply(replica, recording.after(), when);
        return snapshot;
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
            if (!rewrite(codecs.results(), recorded.result()).equals(actual.result())) {
                throw new AssertionError(
                        name
                                + " has a different result "
                                + when
                                + difference(recorded.result(), actual.result()));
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
                            + "\n  If an existing command has a new effect, undo that and add a new command: replicas would diverge. Call allowFormatChange only if the stored format alone changed, because it also turns off the check for divergence.");
        }
    }

    static <T> Payload rewrite(Codec<T> codec, Payload payload) {
        return Replica.call(
                "the codec of " + Values.show(payload), () -> codec.encode(codec.decode(payload)));
    }

    private static String difference(Object recorded, Object actual) {
        return Values.difference("recorded", recorded, "now", actual);
    }
}
