package dev.lockstep.raft.shards;

import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.TypedClient;
import dev.lockstep.raft.node.TypedQuery;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * A view of a shard set that uses application types. Created by {@link ShardClient#typed}. Calls
 * fail as those of a {@link TypedClient} do. This class is thread-safe.
 *
 * @param <C> the type of commands
 * @param <Q> the type of queries
 * @param <R> the type of the results of both
 */
public final class TypedShards<C, Q, R> {
    private final ShardClient shards;
    private final Codecs<C, Q, R> codecs;

    TypedShards(ShardClient shards, Codecs<C, Q, R> codecs) {
        this.shards = shards;
        this.codecs = Objects.requireNonNull(codecs, "codecs");
    }

    /** Returns the client of the shard that holds a key. */
    public TypedClient<C, Q, R> forKey(String key) {
        return shards.forKey(key).typed(codecs);
    }

    /** Returns the client of the shard that holds a binary key. */
    public TypedClient<C, Q, R> forKey(byte[] key) {
        return shards.forKey(key).typed(codecs);
    }

    /** Performs a linearizable read on every shard, like {@link ShardClient#readAll}. */
    public CompletableFuture<List<R>> readAll(Q query) {
        return readAll(query, ReadLevel.LINEARIZABLE);
    }

    /** Reads every shard at the given consistency level, like {@link ShardClient#readAll}. */
    public CompletableFuture<List<R>> readAll(Q query, ReadLevel level) {
        return shards.fromAll(shard -> shard.typed(codecs).read(query, level));
    }

    /**
     * Performs a linearizable read on every shard, for a query that declares the type of its
     * result.
     *
     * @since 0.11
     */
    public <T extends R> CompletableFuture<List<T>> queryAll(TypedQuery<T> query) {
        return queryAll(query, ReadLevel.LINEARIZABLE);
    }

    /**
     * Reads like {@link #queryAll(TypedQuery)}, at the given consistency level.
     *
     * @since 0.11
     */
    public <T extends R> CompletableFuture<List<T>> queryAll(TypedQuery<T> query, ReadLevel level) {
        return shards.fromAll(shard -> shard.typed(codecs).query(query, level));
    }

    /** Opens a session for commands to any shard. Does not block or contact a host. */
    public ShardSession<C, R> openSession() {
        return new ShardSession<>(shards, shard -> shard.typed(codecs).renewingSession());
    }
}
