package dev.lockstep.raft.shards;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.node.ForwardingGroupClient;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.node.RenewingSession;
import dev.lockstep.raft.node.TypedCommand;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Deduplicates the retries of commands to any shard. It opens a {@link RaftSession} on a shard for
 * the first command there, and another one after that has expired. The commands of one thread to
 * one shard keep their order. Commands wait for their session as in a {@link RenewingSession}, but
 * those that meet its expiry fail. This class is thread-safe.
 *
 * @param <C> the type of commands
 * @param <R> the type of results
 */
public final class ShardSession<C, R> implements AutoCloseable {
    private final ShardClient shards;
    private final Function<GroupClient, RenewingSession<C, R>> opener;
    private final Map<Integer, Lane> lanes = new ConcurrentHashMap<>();
    private volatile boolean closed;

    ShardSession(ShardClient shards, Function<GroupClient, RenewingSession<C, R>> opener) {
        this.shards = shards;
        this.opener = opener;
    }

    /** Replicates a command on a key's shard, with the outcomes of {@link RaftSession#propose}. */
    public CompletableFuture<R> propose(String key, C command) {
        return send(shards.shardOf(key), session -> session.propose(command));
    }

    /** Replicates a command on a binary key's shard. */
    public CompletableFuture<R> propose(byte[] key, C command) {
        return send(shards.shardOf(key), session -> session.propose(command));
    }

    /**
     * Replicates a command that declares the type of its result, on a key's shard.
     *
     * @since 0.11
     */
    public <T extends R> CompletableFuture<T> execute(String key, TypedCommand<T> command) {
        return send(shards.shardOf(key), session -> session.execute(command));
    }

    /**
     * Replicates a command that declares the type of its result, on a binary key's shard.
     *
     * @since 0.11
     */
    public <T extends R> CompletableFuture<T> execute(byte[] key, TypedCommand<T> command) {
        return send(shards.shardOf(key), session -> session.execute(command));
    }

    private <T> CompletableFuture<T> send(
            int shard, Function<RenewingSession<C, R>, CompletableFuture<T>> call) {
        if (closed) {
            return ManagedFuture.failed(
                    new NotDone(NotDone.Reason.CLOSED, "this session is closed"));
        }
        Lane lane = lanes.get(shard);
        while (lane == null || lane.expiry != null) {
            if (lane != null && lanes.remove(shard, lane)) {
                lane.session.close();
            }
            Lane created = new Lane(shard);
            lane = Objects.requireNonNullElse(lanes.putIfAbsent(shard, created), created);
        }
        if (closed) {
            lane.session.close(); // close may have missed it
        }
        CompletableFuture<T> result = call.apply(lane.session);
        // Another thread may have replaced the lane, whose session then refuses at once.
        return lane.expiry != null && !closed && isRefusedAsClosed(result)
                ? send(shard, call)
                : result;
    }

    private static boolean isRefusedAsClosed(CompletableFuture<?> call) {
        return call.isCompletedExceptionally()
                && RaftException.in(call.handle((result, cause) -> cause).join())
                        instanceof NotDone notDone
                && notDone.reason() == NotDone.Reason.CLOSED;
    }

    /** Refuses further commands, and ends the session once its pending commands have finished. */
    @Override
    public void close() {
        closed = true;
        lanes.values().forEach(lane -> lane.session.close());
    }

    /** A shard's client whose sessions follow the shard. It opens none after an expiry. */
    private final class Lane extends ForwardingGroupClient {
        private final int shard;
        private final RenewingSession<C, R> session;
        private volatile @Nullable RaftException expiry;

        Lane(int shard) {
            super(shards.shard(shard));
            this.shard = shard;
            session = opener.apply(this);
        }

        @Override
        protected GroupClient wrap(GroupClient view) {
            return view; // a pinned view must not follow the shard
        }

        @Override
        public CompletableFuture<RaftSession> openSession() {
            RaftException ended = expiry;
            if (ended != null) {
                return ManagedFuture.failed(
                        ended instanceof NotDone
                                ? ended
                                : new NotDone(
                                        NotDone.Reason.SESSION_EXPIRED,
                                        "the session has ended; nothing was done"));
            }
            GroupClient current = shards.shard(shard);
            return current.openSession()
                    .thenApply(
                            opened ->
                                    new MovableSession(
                                            opened,
                                            current,
                                            () -> shards.shard(shard),
                                            cause -> expiry = cause));
        }
    }
}
