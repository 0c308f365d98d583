package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.TypedStateMachine;
import dev.lockstep.raft.spi.ReadLevel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Calls the shards of a set by key. A host's {@link Shards} is one, and other processes {@link
 * #connect}. This class is thread-safe, and owns nothing that must be closed.
 *
 * <p>A call concerns one shard, and has the guarantees of {@link GroupClient}. Calls to different
 * shards have no order.
 */
public sealed class ShardClient permits Shards {
    private static final Codec<Payload> BYTES = Codec.of(value -> value, payload -> payload);
    private static final Codecs<Payload, Payload, Payload> RAW = new Codecs<>(BYTES, BYTES, BYTES);

    final ShardNames names;
    private final String[] groupNames;
    private final Function<String, ? extends GroupClient> groups;

    ShardClient(ShardNames names, Function<String, ? extends GroupClient> groups) {
        this.names = names;
        this.groups = Objects.requireNonNull(groups, "groups");
        groupNames =
                IntStream.range(0, names.count()).mapToObj(names::group).toArray(String[]::new);
    }

    /**
     * Asks any host for the shard count of a set. The directory needs no quorum for that.
     *
     * @param groups returns the client of a group, usually {@code raftClient::group}
     * @return a future that completes with the client, or fails with {@link NotDone} if no host
     *     that runs the set responds
     * @throws IllegalArgumentException if the name is invalid
     */
    public static CompletableFuture<ShardClient> connect(
            Function<String, ? extends GroupClient> groups, String name) {
        return groups.apply(ShardNames.directoryOf(name))
                .read(Payload.EMPTY, ReadLevel.LOCAL)
                .thenApply(count -> of(groups, name, Math.toIntExact(count.asLong())));
    }

    /**
     * Returns a client for a set whose count is known, without contacting a host. With a wrong
     * count, every call fails and has no effect.
     *
     * @param groups returns the client of a group, usually {@code raftClient::group}
     * @throws IllegalArgumentException if the name or the count is invalid
     */
    public static ShardClient of(
            Function<String, ? extends GroupClient> groups, String name, int count) {
        return new ShardClient(new ShardNames(name, count), groups);
    }

    /** Returns the name of the set. */
    public String name() {
        return names.set();
    }

    /** Returns the number of shards, which are numbered from 0. */
    public int count() {
        return names.count();
    }

    /** Returns the name of a shard's group: {@code NAME-SHARD-of-COUNT}. */
    public String groupName(int shard) {
        return groupNames[shard];
    }

    /** Returns the shard of a key. The result is the same in every process and release. */
    public int shardOf(byte[] key) {
        return KeyHash.shardOf(key, names.count());
    }

    /** Returns the shard of a key's UTF-8 bytes. */
    public int shardOf(String key) {
        return shardOf(key.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the client of a shard, by number. */
    public GroupClient shard(int shard) {
        return groups.apply(groupNames[shard]);
    }

    /** Returns the client of the shard that holds a key. */
    public GroupClient forKey(String key) {
        return shard(shardOf(key));
    }

    /** Returns the client of the shard that holds a binary key. */
    public GroupClient forKey(byte[] key) {
        return shard(shardOf(key));
    }

    /**
     * Sends a query to every shard. The responses are from different instants.
     *
     * @return a future that completes with the responses by shard number, or fails with {@link
     *     NotDone} if one read fails
     */
    public CompletableFuture<List<Payload>> readAll(Payload query, ReadLevel level) {
        return fromAll(shard -> shard.read(query, level));
    }

    /** Opens a session for commands to any shard. Does not block or contact a host. */
    public ShardSession<Payload, Payload> openSession() {
        return typed(RAW).openSession();
    }

    /** Returns a view that uses the types of the shards' {@link TypedStateMachine}. */
    public <C, Q, R> TypedShards<C, Q, R> typed(Codecs<C, Q, R> codecs) {
        return new TypedShards<>(this, codecs);
    }

    <R> CompletableFuture<List<R>> fromAll(Function<GroupClient, CompletableFuture<R>> call) {
        // Unlike allOf, a chain keeps the kind of future that a simulated cluster can wait for.
        CompletableFuture<List<R>> all =
                call.apply(shard(0)).thenApply(first -> with(new ArrayList<>(), first));
        for (int shard = 1; shard < count(); shard++) {
            all = all.thenCombine(call.apply(shard(shard)), ShardClient::with);
        }
        return all.thenApply(Collections::unmodifiableList);
    }

    private static <R> List<R> with(List<R> results, R next) {
        results.add(next);
        return results;
    }
}
