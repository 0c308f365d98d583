package dev.lockstep.raft.node;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.PublishingStateMachine;
import dev.lockstep.raft.spi.StateMachine;
import java.util.Objects;
import org.slf4j.Logger;

/**
 * A state machine that works with application types. Call it through {@link GroupClient#typed}. The
 * rules of {@link StateMachine} apply to subclasses and their codecs. A subclass may also implement
 * {@link DurableStateMachine}.
 *
 * @param <C> the type of commands
 * @param <Q> the type of queries
 * @param <R> the type of the results of both
 */
public abstract class TypedStateMachine<C, Q, R> implements PublishingStateMachine {
    private static final Logger LOG = Loggers.of(TypedStateMachine.class);

    private final Codecs<C, Q, R> codecs;
    private long undecodable;

    /** Creates a state machine that uses the same codecs as its clients. */
    protected TypedStateMachine(Codecs<C, Q, R> codecs) {
        this.codecs = Objects.requireNonNull(codecs, "codecs");
    }

    /**
     * Applies a committed command. An exception from this method, or from encoding its result,
     * halts the replica, so report an invalid command in the result.
     *
     * @param command the decoded command
     * @param entry the command's log position and timestamp
     * @param events publishes events to subscribers
     * @return the result for the proposer
     */
    protected abstract R apply(C command, Command entry, EventSink events);

    @Override
    public final Payload apply(Command entry) {
        return apply(entry, EventSink.DISCARD);
    }

    @Override
    public final Payload apply(Command entry, EventSink events) {
        C command;
        try {
            command =
                    Objects.requireNonNull(
                            codecs.commands().decode(entry.payload()), "the codec returned null");
        } catch (Exception e) { // codecs in other JVM languages can throw checked exceptions
            onUndecodable(entry, e);
            return TypedResponse.REJECTED;
        }
        return encode(apply(command, entry, events));
    }

    /** Evaluates a query without modifying the state. An exception fails only this read. */
    protected abstract R read(Q query);

    @Override
    public final Payload query(Payload query) {
        return encode(read(codecs.queries().decode(query)));
    }

    /**
     * Called for a committed command that the codec cannot decode. If this method returns, the
     * command has no effect and its proposer receives {@link NotDone} ({@code REFUSED}). The
     * default logs a warning, at a decreasing rate.
     *
     * <p><b>Replicas diverge if only some of them can decode a command.</b> Propose a new kind of
     * command only after every host supports it. To halt an outdated replica instead, override this
     * method and throw.
     *
     * @param entry the command
     * @param cause the codec's exception
     */
    protected void onUndecodable(Command entry, Exception cause) {
        undecodable++;
        if (Long.bitCount(undecodable) == 1) {
            LOG.warn(
                    "{} rejected the undecodable command at {} ({} so far). If other "
                            + "replicas can decode it, this one has diverged and must be replaced",
                    getClass().getName(),
                    entry.position(),
                    undecodable,
                    cause);
        }
    }

    private Payload encode(R result) {
        return TypedResponse.escape(codecs.results().encode(result));
    }
}
