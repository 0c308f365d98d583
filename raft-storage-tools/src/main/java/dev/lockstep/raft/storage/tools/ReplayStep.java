package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.CommandSchema;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A command that a {@link Replay} has applied.
 *
 * @param <C> the type of commands
 * @param <R> the type of results
 */
public final class ReplayStep<C, R> {
    private final Codecs<C, ?, R> codecs;
    private final Command entry;
    private final Payload result;
    private final @Nullable Throwable encodingFailure;
    private final List<PublishedEvent> events;
    private final boolean mayBeUncommitted;

    ReplayStep(
            Codecs<C, ?, R> codecs,
            Command entry,
            Payload result,
            @Nullable Throwable encodingFailure,
            List<PublishedEvent> events,
            boolean mayBeUncommitted) {
        this.codecs = codecs;
        this.entry = entry;
        this.result = result;
        this.encodingFailure = encodingFailure;
        this.events = List.copyOf(events);
        this.mayBeUncommitted = mayBeUncommitted;
    }

    /** Returns the command's log index. */
    public long index() {
        return entry.position().index();
    }

    /** Returns the command's log time, in milliseconds since the Unix epoch. */
    public long timestampMillis() {
        return entry.timestampMillis();
    }

    /** Returns the command as the state machine received it. */
    public Command entry() {
        return entry;
    }

    /** Decodes the command. */
    public C command() {
        return codecs.commands().decode(entry.payload());
    }

    /**
     * Decodes the result.
     *
     * @throws IllegalStateException if the state machine could not encode it
     */
    public R result() {
        if (encodingFailure != null) {
            throw new IllegalStateException(
                    "the result at index " + index() + " cannot be encoded: " + encodingFailure,
                    encodingFailure);
        }
        return codecs.results().decode(result);
    }

    /** Returns the events that the command published, in order. */
    public List<PublishedEvent> events() {
        return events;
    }

    /**
     * Returns whether the stored data does not prove that the command was committed. Hosts do not
     * store the commit index, so this is true after the latest snapshot, except in the directory of
     * a sole voter. In fact, only the end of a log can be uncommitted, and none of an online
     * backup.
     */
    public boolean mayBeUncommitted() {
        return mayBeUncommitted;
    }

    Payload encodedResult() {
        return result;
    }

    /** Returns whether the results are equal, as bytes or for each release that can decode both. */
    boolean hasSameResult(ReplayStep<?, ?> other) {
        if (encodingFailure != null || other.encodingFailure != null) {
            return encodingFailure != null && other.encodingFailure != null;
        }
        if (result.equals(other.result)) {
            return true;
        }
        if (codecs.results().equals(other.codecs.results())) {
            return false;
        }
        List<Boolean> verdicts =
                Stream.of(readsAsOwn(other.result), other.readsAsOwn(result))
                        .flatMap(Optional::stream)
                        .toList();
        return !verdicts.isEmpty() && !verdicts.contains(false);
    }

    private Optional<Boolean> readsAsOwn(Payload foreign) {
        try {
            CommandSchema schema = codecs.results().commandSchema();
            if (schema != null) {
                schema.decode(foreign); // refuses a component that the codec would skip
            }
            return Optional.of(
                    codecs.results().encode(codecs.results().decode(foreign)).equals(result));
        } catch (RuntimeException undecodable) {
            return Optional.empty();
        }
    }

    String describeCommand() {
        return describe(codecs.commands(), entry.payload());
    }

    String describeOutcome() {
        String text =
                encodingFailure == null
                        ? describe(codecs.results(), result)
                        : "a result that cannot be encoded (" + encodingFailure + ")";
        return text + (events.isEmpty() ? "" : ", events " + events);
    }

    static String describe(Codec<?> codec, Payload payload) {
        try {
            return String.valueOf(codec.decode(payload));
        } catch (RuntimeException e) {
            return "undecodable " + payload;
        }
    }

    @Override
    public String toString() {
        return index() + ": " + describeCommand() + " -> " + describeOutcome();
    }
}
