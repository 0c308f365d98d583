package dev.lockstep.raft.model;

import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a {@link StateHash}, sorted by key, in 16 bytes each. Every group of a host retains
 * the parts of its latest comparisons.
 */
final class PartHashes extends AbstractMap<Long, Long> {
    private final long[] keys;
    private final long[] hashes;

    PartHashes(Map<Long, Long> parts) {
        keys = parts.keySet().stream().mapToLong(Long::longValue).sorted().toArray();
        hashes = Arrays.stream(keys).map(key -> Objects.requireNonNull(parts.get(key))).toArray();
    }

    @Override
    public @Nullable Long get(@Nullable Object key) {
        int at = key instanceof Long number ? Arrays.binarySearch(keys, number) : -1;
        return at < 0 ? null : hashes[at];
    }

    @Override
    public boolean containsKey(@Nullable Object key) {
        return get(key) != null;
    }

    @Override
    public Set<Map.Entry<Long, Long>> entrySet() {
        return new AbstractSet<>() {
            @Override
            public int size() {
                return keys.length;
            }

            @Override
            public Iterator<Map.Entry<Long, Long>> iterator() {
                return IntStream.range(0, keys.length)
                        .mapToObj(i -> Map.entry(keys[i], hashes[i]))
                        .iterator();
            }
        };
    }
}
