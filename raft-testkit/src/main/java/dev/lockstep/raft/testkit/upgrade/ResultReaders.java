package dev.lockstep.raft.testkit.upgrade;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.TypedStateMachine;
import dev.lockstep.raft.runtime.plugin.Wrappers;
import dev.lockstep.raft.spi.DescribedFormat;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.diagnosis.Values;
import java.lang.reflect.Field;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decodes each release's results with the other's codec, as a host does when the other release
 * leads.
 */
final class ResultReaders {
    private static final String NEXT_REMEDY =
            "While an old host leads, a write through an upgraded host is applied but ends in"
                    + " OutcomeUnknown. Keep every constant and subtype, and declare a new component"
                    + " as Optional or with @DefaultsTo.";

    private @Nullable Codec<?> previous;
    private Codec<?> next;
    private List<String> additions = List.of();

    /**
     * Creates the readers.
     *
     * @param previous null to take the state machine's codec
     */
    ResultReaders(@Nullable Codec<?> previous, Codec<?> next) {
        this.previous = previous;
        this.next = next;
    }

    /** Takes the codecs and the described types from an instance of each release. */
    void inspect(StateMachine older, StateMachine newer) {
        if (previous == null) {
            previous = codecOf(older);
        }
        Codec<?> own = codecOf(newer);
        if (own != null) {
            next = own; // the samples may be payloads
        }
        additions =
                ResultTypes.additions(List.of(describe(previous, older)), describe(next, newer));
    }

    /** Returns null if the state machine is not typed, or its module denies the access. */
    private static @Nullable Codec<?> codecOf(StateMachine machine) {
        if (!(Wrappers.layer(machine, TypedStateMachine.class)
                instanceof TypedStateMachine<?, ?, ?> typed)) {
            return null;
        }
        try {
            // An accessor could clash with a method of an application's subclass.
            Field codecs = TypedStateMachine.class.getDeclaredField("codecs");
            return codecs.trySetAccessible()
                    ? ((Codecs<?, ?, ?>) codecs.get(typed)).results()
                    : null;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "raft-core and raft-testkit have different versions", e);
        }
    }

    private static String describe(@Nullable Codec<?> codec, StateMachine machine) {
        Object described =
                codec instanceof DescribedFormat
                        ? codec
                        : Wrappers.layer(machine, DescribedFormat.class);
        try {
            return described instanceof DescribedFormat format ? format.formatDescription() : "";
        } catch (RuntimeException | AssertionError e) {
            return ""; // describing calls the application's constructors, and serves only warnings
        }
    }

    /** Throws an {@link AssertionError} if a release cannot decode the other's result of a call. */
    void check(String call, Payload older, Payload newer) {
        if (!older.equals(newer)) {
            decode("previous", previous, call, newer, ResultTypes.REMEDY);
            decode("next", next, call, older, NEXT_REMEDY);
        }
    }

    private static void decode(
            String reader, @Nullable Codec<?> codec, String call, Payload result, String remedy) {
        if (codec == null) {
            return;
        }
        try {
            Object unused = codec.decode(result);
        } catch (Exception
                | AssertionError e) { // codecs in other JVM languages can throw checked exceptions
            throw new AssertionError(
                    "the %s release cannot decode the other's result %s of %s: %s\n  %s"
                            .formatted(reader, Values.show(result), call, e, remedy),
                    e);
        }
    }

    List<String> warnings() {
        return additions;
    }
}
