package dev.lockstep.raft.coordination.map;

import dev.lockstep.raft.coordination.tree.TreeList;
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
    /** Copies the list, unless it is known to be immutable. */
    public Listing {
        entries = entries instanceof TreeList<KeyValue> ? entries : List.copyOf(entries);
    }

    /**
     * Returns a new map from each key to its value, decoded as UTF-8. Changing the map affects no
     * listing. For a listing that an observer received, this call takes constant time.
     */
    public SortedMap<String, String> texts() {
        if (entries instanceof TreeList<KeyValue> shared) {
            return shared.texts();
        }
        SortedMap<String, String> texts = new TreeMap<>();
        entries.forEach(entry -> texts.put(entry.key(), entry.text()));
        return texts;
    }
}
