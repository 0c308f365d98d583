package dev.lockstep.raft.node;

import dev.lockstep.raft.model.HeldBack;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.plugin.WrapperProbe;
import dev.lockstep.raft.runtime.proposal.TimerValidation;
import dev.lockstep.raft.runtime.request.UntrustedInput;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.CommandSchema;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.LazyResults;
import dev.lockstep.raft.spi.PreparedQuery;
import dev.lockstep.raft.spi.PublishingStateMachine;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.spi.StateMachine;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A state machine that works with application types. Call it through {@link GroupClient#typed}. The
 * rules of {@link StateMachine} apply to subclasses and their codecs. A subclass may also implement
 * {@link DurableStateMachine}.
 *
 * <p>Proposing a command that the receiving host cannot decode fails with {@link NotDone} ({@code
 * REFUSED}). One that only some members can decode fails with its subclass {@link HeldBack}, if the
 * codec has a {@link Codec#commandSchema}. A replica that cannot decode a committed command halts
 * until it is upgraded.
 *
 * @param <C> the type of commands
 * @param <Q> the type of queries
 * @param <R> the type of the results of both
 */
public abstract class TypedStateMachine<C, Q, R> implements PublishingStateMachine, LazyResults {
    private final Codecs<C, Q, R> codecs;

    /** The query that {@link #prepareRead} has just declined, kept so that it is decoded once. */
    private @Nullable Decoded<Q> declined;

    private record Decoded<Q>(Payload encoded, Q query) {}

    /** Creates a state machine that uses the same codecs as its clients. */
    protected TypedStateMachine(Codecs<C, Q, R> codecs) {
        this.codecs = Objects.requireNonNull(codecs, "codecs");
        WrapperProbe.onCreation();
    }

    /**
     * Applies a committed command. An exception from this method halts the replica, so report an
     * invalid command in the result. Only a replica that responds or stores the result encodes it.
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
        return applyLazily(entry, events).get();
    }

    @Override
    public final Supplier<Payload> applyLazily(Command entry, EventSink events) {
        C command;
        try {
            command = decode(entry.payload());
        } catch (Exception e) { // codecs in other JVM languages can throw checked exceptions
            throw new IllegalStateException(
                    "cannot decode a committed command, and skipping it would lose a write. "
                            + "Restart this host with a version that supports the command: "
                            + e,
                    e);
        }
        R result = apply(command, entry, events);
        return () -> encode(result);
    }

    @Override
    public final void validateProposal(Payload command) {
        C decoded = UntrustedInput.decode(() -> decode(command));
        try {
            validateProposed(decoded);
        } catch (NotDone explained) {
            throw explained;
        } catch (Exception e) { // other JVM languages can throw checked exceptions
            String reason = e.getMessage() == null ? e.toString() : e.getMessage();
            NotDone refusal =
                    new NotDone(
                            NotDone.Reason.REFUSED,
                            "the command is invalid: " + reason + "; nothing was done");
            refusal.initCause(e);
            throw refusal;
        }
    }

    /**
     * Checks a command when it is proposed. If this method throws, the proposal fails with {@link
     * NotDone} ({@code REFUSED}) and the exception's message. The default accepts every command.
     *
     * <p>Throw {@link HeldBack} to delay a command from {@link #nextScheduledCommand}. Any other
     * exception keeps clients from sending it, and delays the timer only while a member may run an
     * older release without that timer; see {@link #validateScheduledPayload}.
     *
     * <p>Unlike a record's constructor, it never runs for a command that is already in the log, so
     * it may read the clock, and a later release may make it stricter. <b>It runs on any thread,
     * concurrently with all other methods, so it must not use the state.</b> It must be fast and
     * must not block.
     */
    protected void validateProposed(C command) {}

    /**
     * Accepts a timer's command unless it cannot be decoded or is held back. If {@link
     * #validateProposed} refuses it otherwise, the leader warns once, and during a deploy waits for
     * members that may lack the timer. Override this method to call {@link #validateProposal} if
     * every refusal should delay the timer, or to accept the command if none should.
     */
    @Override
    public void validateScheduledPayload(Payload command) {
        C decoded = UntrustedInput.decode(() -> decode(command));
        try {
            validateProposed(decoded);
        } catch (HeldBack early) {
            throw early;
        } catch (Exception refusal) {
            // Enforcing a rule for clients here would stop every timer of the group.
            TimerValidation.refusedForClients(refusal);
        }
    }

    /** Returns the schema of the command codec. */
    @Override
    public @Nullable CommandSchema commandSchema() {
        return codecs.commands().commandSchema();
    }

    /**
     * Returns the earliest deadline in the state and the command that the leader proposes then, or
     * {@code null} (the default) if there is none. The rules of {@link
     * StateMachine#nextScheduledPayload} apply.
     */
    protected @Nullable ScheduledCommand<C> nextScheduledCommand() {
        return null;
    }

    @Override
    public final @Nullable ScheduledCommand<Payload> nextScheduledPayload() {
        ScheduledCommand<C> next = nextScheduledCommand();
        return next == null
                ? null
                : new ScheduledCommand<>(
                        next.dueMillis(), codecs.commands().encode(next.command()), next.backlog());
    }

    /**
     * Returns a command that the leader proposes once every member can decode it, or {@code null}
     * (the default). The rules of {@link StateMachine#enablingPayload} apply.
     *
     * @since 0.12
     */
    protected @Nullable C enablingCommand() {
        return null;
    }

    @Override
    public final @Nullable Payload enablingPayload() {
        C command = enablingCommand();
        return command == null ? null : codecs.commands().encode(command);
    }

    /** Evaluates a query without modifying the state. An exception fails only this read. */
    protected abstract R read(Q query);

    @Override
    public final Payload query(Payload query) {
        if (WrapperProbe.isProbe(query, this)) {
            return Payload.EMPTY;
        }
        Decoded<Q> last = declined;
        declined = null;
        return encode(
                read(
                        last != null && last.encoded().equals(query)
                                ? last.query()
                                : decodeQuery(query)));
    }

    /**
     * Captures the state for a query that runs on another thread, as described in {@link
     * StateMachine#prepareQuery}. That thread also encodes the result, so the result codec must be
     * thread-safe.
     *
     * @return the remaining work, or {@code null} (the default) to call {@link #read} instead
     */
    protected @Nullable PreparedQuery<R> prepareRead(Q query) {
        return null;
    }

    @Override
    public final @Nullable PreparedQuery<Payload> prepareQuery(Payload query) {
        Q decoded = decodeQuery(query);
        PreparedQuery<R> prepared = prepareRead(decoded);
        if (prepared == null) {
            declined = new Decoded<>(query, decoded);
            return null;
        }
        return new PreparedQuery<>() {
            @Override
            public Payload run() throws Exception {
                return encode(prepared.run());
            }

            @Override
            public void close() {
                prepared.close();
            }
        };
    }

    private Q decodeQuery(Payload query) {
        return UntrustedInput.decode(() -> codecs.queries().decode(query));
    }

    private C decode(Payload command) {
        return Objects.requireNonNull(codecs.commands().decode(command), "the codec returned null");
    }

    private Payload encode(R result) {
        return codecs.results().encode(result);
    }
}
