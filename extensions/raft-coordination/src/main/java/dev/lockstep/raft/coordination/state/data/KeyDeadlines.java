package dev.lockstep.raft.coordination.state.data;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * The log times after which the keys with a TTL expire. Any thread may call {@link #contains},
 * {@link #millisOf} and {@link #isEmpty}.
 */
final class KeyDeadlines {
    /** A deadline and its entries in both indexes. It shares its strings with the key. */
    static final int DEADLINE_BYTES = 112;

    private static final Comparator<Deadline> BY_KEY =
            Comparator.comparing(Deadline::map).thenComparing(Deadline::key);

    private final Map<Deadline, Deadline> byKey = new ConcurrentSkipListMap<>(BY_KEY);
    private final TreeSet<Deadline> byTime =
            new TreeSet<>(Comparator.comparingLong(Deadline::atMillis).thenComparing(BY_KEY));
    private long firstMillis = Long.MAX_VALUE;

    record Deadline(String map, String key, long atMillis) {}

    boolean contains(String map, String key) {
        return !byKey.isEmpty() && byKey.containsKey(new Deadline(map, key, 0));
    }

    /** Returns a key's deadline, or {@code Long.MAX_VALUE}. */
    long millisOf(String map, String key) {
        Deadline deadline = byKey.isEmpty() ? null : byKey.get(new Deadline(map, key, 0));
        return deadline == null ? Long.MAX_VALUE : deadline.atMillis();
    }

    /** Adds the deadline of a key that has none. */
    void add(Deadline deadline) {
        byKey.put(deadline, deadline);
        byTime.add(deadline);
        firstMillis = Math.min(firstMillis, deadline.atMillis());
    }

    /** Removes a key's deadline, and returns whether it had one. */
    boolean remove(String map, String key) {
        Deadline removed = byKey.isEmpty() ? null : byKey.remove(new Deadline(map, key, 0));
        if (removed == null) {
            return false;
        }
        byTime.remove(removed);
        firstMillis = byTime.isEmpty() ? Long.MAX_VALUE : byTime.first().atMillis();
        return true;
    }

    boolean isEmpty() {
        return byKey.isEmpty();
    }

    int size() {
        return byTime.size();
    }

    /** Returns the earliest deadline, or {@code Long.MAX_VALUE}. */
    long firstMillis() {
        return firstMillis;
    }

    /** Timestamps are rounded down, so a key lasts through the millisecond of its deadline. */
    @Nullable Deadline firstDue(long nowMillis) {
        return firstMillis < nowMillis ? byTime.first() : null;
    }

    List<Deadline> copy() {
        return List.copyOf(byTime);
    }

    void clear() {
        byKey.clear();
        byTime.clear();
        firstMillis = Long.MAX_VALUE;
    }
}
