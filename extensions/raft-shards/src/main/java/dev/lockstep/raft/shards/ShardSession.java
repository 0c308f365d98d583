package dev.lockstep.raft.shards;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.SessionExpired;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.node.TypedSession;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Deduplicates the retries of commands to any shard. It opens a {@link RaftSession} on a shard for
 * the first command there, and another one after that has expired. The commands of one thread to
 * one shard keep their order. This class is thread-safe.
 *
 * @param <C> the type of commands
 * @param <R> the type of results
 * @since 0.6
 */
public final class ShardSession<C, R> implements AutoCloseable {
    private final ShardClient shards;
    private final Function<GroupClient, CompletableFuture<TypedSession<C, R>>> opener;
    private final Map<Integer, Lane> lanes = new ConcurrentHashMap<>();
    private volatile boolean closed;

    ShardSession(
            ShardClient shards,
            Function<GroupClient, CompletableFuture<TypedSession<C, R>>> opener) {
        this.shards = shards;
        this.opener = opener;
    }

    /** Replicates a command on a key's shard, with the outcomes of {@link RaftSession#propose}. */
    public CompletableFuture<R> propose(String key, C command) {
        return proposeTo(shards.shardOf(key), command);
    }

    /** Replicates a command on a binary key's shard. */
    public CompletableFuture<R> propose(byte[] key, C command) {
        return proposeTo(shards.shardOf(key), command);
    }

    private CompletableFuture<R> proposeTo(int shard, C command) {
        return lanes.computeIfAbsent(shard, Lane::new).propose(command);
    }

    /** Refuses further commands, and ends the session once its pending commands have finished. */
    @Override
    public void close() {
        closed = true;
        lanes.values().forEach(Lane::close);
    }

    /** The session on one shard. */
    private final class Lane {
        private final int shard;

        /** Completes when the session is open and has been given all earlier commands. */
        private @Nullable CompletableFuture<TypedSession<C, R>> last;

        private volatile @Nullable TypedSession<C, R> expired;

        Lane(int shard) {
            this.shard = shard;
        }

        synchronized CompletableFuture<R> propose(C command) {
            if (closed) {
                return ManagedFuture.failed(
                        new NotDone(NotDone.Reason.CLOSED, "this session is closed"));
            }
            if (last == null || hasEnded(last)) {
                close();
                last = opener.apply(MovableSession.opener(() -> shards.shard(shard)));
            }
            CompletableFuture<TypedSession<C, R>> turn = last;
            if (turn.isDone() && !turn.isCompletedExceptionally()) {
                return send(turn.join(), command);
            }
            CompletableFuture<R> result = turn.newIncompleteFuture();
            last = turn.whenComplete((open, cause) -> sendLate(open, cause, command, result));
            return result;
        }

        @SuppressWarnings("ReferenceEquality")
        private boolean hasEnded(CompletableFuture<TypedSession<C, R>> session) {
            return session.isDone()
                    && (session.isCompletedExceptionally() || session.join() == expired);
        }

        private CompletableFuture<R> send(TypedSession<C, R> session, C command) {
            CompletableFuture<R> sent = session.propose(command);
            var unused =
                    sent.whenComplete(
                            (result, cause) -> {
                                if (cause != null && isExpiry(RaftException.in(cause))) {
                                    expired = session;
                                }
                            });
            return sent;
        }

        private void sendLate(
                @Nullable TypedSession<C, R> session,
                @Nullable Throwable notOpened,
                C command,
                CompletableFuture<R> result) {
            if (session == null) {
                result.completeExceptionally(notSent(Objects.requireNonNull(notOpened)));
            } else if (!result.isDone()) {
                try {
                    CompletableFuture<R> sent = send(session, command);
                    var unusedResult =
                            sent.whenComplete(
                                    (value, cause) -> {
                                        if (cause == null) {
                                            result.complete(value);
                                        } else {
                                            result.completeExceptionally(cause);
                                        }
                                    });
                    var unusedCancel = result.whenComplete((value, cause) -> sent.cancel(false));
                } catch (RuntimeException e) { // from the codec
                    result.completeExceptionally(e);
                }
            }
        }

        synchronized void close() {
            if (last != null) {
                var unused = last.thenAccept(TypedSession::close);
            }
        }
    }

    private static boolean isExpiry(@Nullable RaftException cause) {
        return cause instanceof SessionExpired
                || (cause instanceof NotDone notDone
                        && notDone.reason() == NotDone.Reason.SESSION_EXPIRED);
    }

    /**
     * Reports an unsent command as not done, even if the session's opening has an unknown outcome.
     */
    private static NotDone notSent(Throwable cause) {
        return RaftException.in(cause) instanceof NotDone notDone
                ? notDone
                : new NotDone(
                        NotDone.Reason.NO_LEADER,
                        "the command was not sent, because no session could be opened: "
                                + cause.getMessage());
    }
}
