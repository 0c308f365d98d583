package com.example.inventory;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Passes objects from callers to the state machine of the same host, which must accept an empty
 * query. Thread-safe.
 *
 * @param <T> the type of the objects
 */
final class Closures<T> {
    private final Map<UUID, T> pending = new ConcurrentHashMap<>();

    /** Proposes the command that {@code encode} returns, which must contain the given ID. */
    CompletableFuture<Payload> propose(RaftGroup group, T closure, Function<UUID, Payload> encode) {
        UUID id = UUID.randomUUID();
        Payload command = encode.apply(id);
        pending.put(id, closure);
        return group.proposeStamped(command)
                .thenCompose(written -> awaitLocalApply(group, written))
                .whenComplete((result, failure) -> pending.remove(id));
    }

    private static CompletableFuture<Payload> awaitLocalApply(RaftGroup group, Stamped written) {
        return group.read(Payload.EMPTY, ReadLevel.sequential(written.index()))
                .handle((ignored, failure) -> written.answer()); // the write succeeded either way
    }

    /** Returns {@code null} on other hosts, during a replay, and once the call has ended. */
    @Nullable T find(UUID id) {
        return pending.get(id);
    }
}
