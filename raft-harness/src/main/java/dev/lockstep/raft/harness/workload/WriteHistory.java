package dev.lockstep.raft.harness.workload;

import dev.lockstep.raft.harness.client.Outcome;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Records the outcomes of writes. Each write has a unique key and value, so a later read identifies
 * it regardless of when it took effect. Thread-safe.
 */
public final class WriteHistory {
    private final Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
    private final Queue<String> failed = new ConcurrentLinkedQueue<>();
    private final Queue<String> unknown = new ConcurrentLinkedQueue<>();
    private final AtomicLong acknowledgedCount = new AtomicLong();
    private final AtomicReference<@Nullable String> newest = new AtomicReference<>();

    /** Returns the only value that is ever written to the key. */
    public static String valueOf(String key) {
        return "value of " + key;
    }

    /** Records the outcome of a write. Call exactly once per key. */
    public void record(String key, Outcome<String> outcome) {
        if (outcome instanceof Outcome.Done) {
            acknowledged.add(key);
            acknowledgedCount.incrementAndGet();
            newest.set(key);
        } else if (outcome instanceof Outcome.NotDone) {
            failed.add(key);
        } else {
            unknown.add(key);
        }
    }

    /** Returns the most recently acknowledged key, or null if there is none. */
    @Nullable String newest() {
        return newest.get();
    }

    public long acknowledgedCount() {
        return acknowledgedCount.get();
    }

    /** Returns the keys that must be present. */
    public List<String> acknowledged() {
        return List.copyOf(acknowledged);
    }

    /** Returns the keys that must be absent. */
    public List<String> failed() {
        return List.copyOf(failed);
    }

    /** Returns the keys that may be either present or absent. */
    public List<String> unknown() {
        return List.copyOf(unknown);
    }
}
