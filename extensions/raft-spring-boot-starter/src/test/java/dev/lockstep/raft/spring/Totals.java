package dev.lockstep.raft.spring;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.shards.ShardClient;
import dev.lockstep.raft.shards.ShardSession;
import dev.lockstep.raft.shards.Shards;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** A JSON state for shards, which counts the commands for each key. */
final class Totals extends JsonStateMachine<Totals.State, String, String, Long> {
    record State(Map<String, Long> counts) {}

    static final int KEYS = 20;

    private static final Codecs<String, String, Long> CODECS =
            JsonCodecs.of(String.class, String.class, Long.class);

    Totals() {
        super(CODECS, State.class, new State(Map.of()));
    }

    static Shards.Builder set(String name, int count) {
        return Shards.builder(name, count).machine(group -> new Totals());
    }

    /** Counts each of {@link #KEYS} keys once, and returns the sum over all shards. */
    static long addAndSum(ShardClient shards) {
        try (ShardSession<String, Long> session = shards.typed(CODECS).openSession()) {
            IntStream.range(0, KEYS)
                    .mapToObj(i -> session.propose("key" + i, "key" + i))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
        return shards.typed(CODECS).readAll("").join().stream().mapToLong(sum -> sum).sum();
    }

    @Override
    protected Long apply(String key, Command entry, EventSink events) {
        return state().counts().merge(key, 1L, Long::sum);
    }

    @Override
    protected Long read(String unused) {
        return state().counts().values().stream().mapToLong(count -> count).sum();
    }
}
