package dev.lockstep.raft.harness.workload;

import dev.lockstep.raft.harness.client.Outcome;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** Records the outcomes of increments of a single counter. Thread-safe. */
public final class CounterHistory {
    /** The counter's key. */
    public static final String KEY = "counter";

    private final Set<Long> replies = ConcurrentHashMap.newKeySet();
    private final AtomicLong unknown = new AtomicLong();

    /**
     * Records the outcome of an increment. Call exactly once per increment.
     *
     * @throws AssertionError if two increments returned the same value, which means that one was
     *     lost
     */
    public void record(Outcome<Long> outcome) {
        if (outcome instanceof Outcome.Done<Long> done) {
            if (!replies.add(done.reply())) {
                throw new AssertionError("two increments both returned " + done.reply());
            }
        } else if (outcome instanceof Outcome.Unknown) {
            unknown.incrementAndGet();
        }
    }

    public long acknowledged() {
        return replies.size();
    }

    public long unknown() {
        return unknown.get();
    }

    /** Returns the highest acknowledged value, or 0 if there is none. */
    public long highest() {
        return replies.stream().mapToLong(Long::longValue).max().orElse(0);
    }
}
