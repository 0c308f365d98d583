package dev.lockstep.raft.runtime.subscription;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Groups values by topic prefix. Matching a topic costs one lookup per distinct prefix length,
 * however many prefixes there are. The order is deterministic. Not thread-safe.
 */
final class PrefixIndex<T> {
    private NavigableMap<Integer, Map<String, Set<T>>> byLength = Collections.emptyNavigableMap();
    private int size;

    int size() {
        return size;
    }

    void add(String prefix, T value) {
        if (size == 0) {
            byLength = new TreeMap<>();
        }
        Map<String, Set<T>> prefixes =
                byLength.computeIfAbsent(prefix.length(), length -> new LinkedHashMap<>());
        Set<T> values = prefixes.getOrDefault(prefix, Set.of());
        if (values.contains(value)) {
            return;
        }
        size++;
        if (values.isEmpty()) {
            prefixes.put(prefix, Set.of(value)); // the usual case, in far less memory
            return;
        }
        if (values.size() == 1) {
            values = new LinkedHashSet<>(values);
            prefixes.put(prefix, values);
        }
        values.add(value);
    }

    void remove(String prefix, T value) {
        Map<String, Set<T>> prefixes = byLength.getOrDefault(prefix.length(), Map.of());
        Set<T> values = prefixes.get(prefix);
        if (values != null && values.contains(value)) {
            size--;
            if (values.size() == 1) {
                prefixes.remove(prefix);
            } else {
                values.remove(value);
            }
            if (prefixes.isEmpty()) {
                byLength.remove(prefix.length());
            }
        }
    }

    /** Returns a copy of the values whose prefix matches the topic. */
    List<T> matching(String topic) {
        List<T> found = new ArrayList<>();
        byLength.headMap(topic.length(), true)
                .forEach(
                        (length, prefixes) ->
                                found.addAll(
                                        prefixes.getOrDefault(
                                                topic.substring(0, length), Set.of())));
        return found;
    }

    /** Returns a copy of all values. */
    List<T> all() {
        List<T> found = new ArrayList<>(size);
        byLength.values().forEach(prefixes -> prefixes.values().forEach(found::addAll));
        return found;
    }
}
