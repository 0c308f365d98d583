package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.DecodedCalls.declared;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionExpired;
import dev.lockstep.raft.model.Stamped;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Sends commands that survive a failover, and take effect at most once. It opens a {@link
 * RaftSession} for its first command, and another after an expiry or a failed opening. Create one
 * with {@link GroupClient#renewingSession} or {@link TypedClient#renewingSession}, and share it.
 * All methods are thread-safe and return without blocking.
 *
 * @param <C> the type of commands
 * @param <R> the type of results
 */
public final class RenewingSession<C, R> implements AutoCloseable {
    private final SessionRenewal renewal;
    private final Function<C, Payload> encode;
    private final RenewedCommand.Form<Payload, R> plain;
    private final RenewedCommand.Form<Stamped, TypedClient.StampedResult<R>> stamped;

    RenewingSession(GroupClient group, Function<C, Payload> encode, Function<Payload, R> decode) {
        this.renewal = new SessionRenewal(group);
        this.encode = encode;
        plain = new RenewedCommand.Form<>(RaftSession::propose, decode, true);
        stamped =
                new RenewedCommand.Form<>(
                        RaftSession::proposeStamped,
                        result ->
                                new TypedClient.StampedResult<>(
                                        result.index(), decode.apply(result.answer())),
                        true);
    }

    /**
     * Replicates a command like {@link RaftSession#propose}. The commands of one thread that
     * succeed are applied in the order of its calls. A command waits, within the group's
     * {@linkplain GroupClient#callTimeout timeout}, while the session opens or has {@code
     * maxSessionAnswers} commands in flight. It then counts among the group's pending calls, and
     * fails with {@link Overloaded} if there are too many.
     *
     * <p>If the session expires, a command that certainly did not run moves to the next one, unless
     * a later command may have run. A command that may have run is never sent in another session.
     *
     * <p>The future fails with:
     *
     * <ul>
     *   <li>{@link NotDone} if the command did not and will not take effect. The reason is {@code
     *       SESSION_EXPIRED} if the group has a new {@linkplain GroupClient#history history}, to
     *       which later commands then go.
     *   <li>{@link OutcomeUnknown}, such as {@link SessionExpired}, if it may have taken effect.
     * </ul>
     *
     * @param command the command. If encoding it fails, the codec's exception is thrown
     * @return a future that completes with the state machine's response
     */
    public CompletableFuture<R> propose(C command) {
        return renewal.propose(Objects.requireNonNull(encode.apply(command), "command"), plain);
    }

    /**
     * Replicates a command like {@link #propose}, and also returns an index like {@link
     * RaftSession#proposeStamped}.
     *
     * @since 0.10
     */
    public CompletableFuture<TypedClient.StampedResult<R>> proposeStamped(C command) {
        return renewal.propose(Objects.requireNonNull(encode.apply(command), "command"), stamped);
    }

    /**
     * Replicates a command that declares the type of its result, like {@link #propose}.
     *
     * @since 0.11
     */
    public <T extends R> CompletableFuture<T> execute(TypedCommand<T> command) {
        return declared(propose(declared(command)));
    }

    /**
     * Replicates a command that declares the type of its result, like {@link #proposeStamped}.
     *
     * @since 0.11
     */
    public <T extends R> CompletableFuture<TypedClient.StampedResult<T>> executeStamped(
            TypedCommand<T> command) {
        return declared(proposeStamped(declared(command)));
    }

    /** Refuses further commands, and ends the session once its pending commands have finished. */
    @Override
    public void close() {
        renewal.close();
    }
}
