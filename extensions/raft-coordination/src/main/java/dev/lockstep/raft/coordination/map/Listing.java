package dev.lockstep.raft.coordination.map;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The keys of a range as they were at one revision.
 *
 * @param entries the keys in {@link String#compareTo} order
 * @param revision the revision after which a watch continues with no gap
 * @param more whether this is a page that further keys follow
 */
public record Listing(List<KeyValue> entries, long revision, boolean more) {
    /** Copies the list. */
    public Listing {
        entries = List.copyOf(entries);
    }

    /** Returns a new map from each key to its value, decoded as UTF-8. */
    public SortedMap<String, String> texts() {
        SortedMap<String, String> texts = new TreeMap<>();
        entries.forEach(entry -> texts.put(entry.key(), entry.text()));
        return texts;
    }
}
