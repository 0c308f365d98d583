package dev.lockstep.raft.coordination.state.data;

import dev.lockstep.raft.coordination.map.KeyValue;
import dev.lockstep.raft.coordination.map.Write;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;

/**
 * The keys that one branch of a transaction deletes by prefix.
 *
 * <p>The limits bound how long the command holds up the group, and keep its events, which are never
 * split, within what a replica retains for watches. They decide which commands run, so changing one
 * needs a new feature level.
 *
 * @param entries the keys to delete, without those that the branch writes
 * @param isTooLarge whether a prefix that must be deleted whole exceeds the limits
 */
record PrefixDeletion(List<KeyValue> entries, boolean isTooLarge) {
    static final int MAX_KEYS = 10_000;

    /** Counts the map's name once for each key, as the topics of the events do. */
    static final int MAX_CHARACTERS = 1_000_000;

    private static final PrefixDeletion NONE = new PrefixDeletion(List.of(), false);

    static PrefixDeletion of(String map, NavigableMap<String, KeyValue> keys, List<Write> branch) {
        for (Write write : branch) {
            if (write instanceof Write.DeletePrefix) {
                return select(map, keys, branch);
            }
        }
        return NONE;
    }

    private static PrefixDeletion select(
            String map, NavigableMap<String, KeyValue> keys, List<Write> branch) {
        Set<String> taken = new HashSet<>();
        List<Write.DeletePrefix> deletions = new ArrayList<>();
        for (Write write : branch) {
            if (write instanceof Write.DeletePrefix deletion) {
                deletions.add(deletion);
            } else {
                taken.add(write.key());
            }
        }
        // Whole prefixes come first, so that a partial deletion cannot use up their allowance.
        deletions.sort(Comparator.comparingInt(Write.DeletePrefix::limit));
        List<KeyValue> entries = new ArrayList<>();
        int characters = 0;
        for (Write.DeletePrefix deletion : deletions) {
            int left = deletion.limit() == 0 ? Integer.MAX_VALUE : deletion.limit();
            Collection<KeyValue> tail = keys.tailMap(deletion.prefix(), true).values();
            for (KeyValue entry : tail) {
                if (left == 0 || !entry.key().startsWith(deletion.prefix())) {
                    break;
                }
                if (taken.add(entry.key())) {
                    characters += map.length() + entry.key().length();
                    if (entries.size() == MAX_KEYS || characters > MAX_CHARACTERS) {
                        return new PrefixDeletion(entries, deletion.limit() == 0);
                    }
                    entries.add(entry);
                    left--;
                }
            }
        }
        return new PrefixDeletion(entries, false);
    }
}
