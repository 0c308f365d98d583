package dev.lockstep.raft.testkit.engine;

import java.util.Map;
import java.util.TreeMap;

/**
 * Counts coverage conditions, which should occur in at least some runs. If no run reaches a
 * condition, the checks that depend on it are never exercised. This class is not thread-safe.
 */
public final class Sometimes {
    private final TreeMap<String, Long> hits = new TreeMap<>();

    Sometimes() {}

    /** Records one occurrence of a condition. */
    public void hit(String condition) {
        hits.merge(condition, 1L, Long::sum);
    }

    /** Returns the number of occurrences of each condition. */
    public Map<String, Long> counts() {
        return hits;
    }
}
