package dev.lockstep.raft.spring;

import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.KeyValue;
import dev.lockstep.raft.coordination.map.Listing;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Finds and deletes the entries of ended ShedLock locks.
 *
 * <p>This instance's clock may be ahead, so that held locks look ended. A scan therefore chooses at
 * most the older half of the ended entries, and none if they are too few to matter for the quota.
 */
final class EndedLocks {
    /** The most conditions in a transaction. */
    static final int BATCH_KEYS = 128;

    /** About one page of entries. It bounds the memory of a sweep and the wait for its writes. */
    static final int MAX_KEYS = 32 * BATCH_KEYS;

    private static final Comparator<Entry> OLDEST_FIRST = Comparator.comparing(Entry::end);

    private EndedLocks() {}

    record Entry(String name, long revision, Instant end) {}

    /** Reads at most that many pages, and chooses among those that have ended by a time. */
    static List<Entry> scan(DistributedMap locks, String prefix, Instant time, int pages) {
        PriorityQueue<Entry> oldest = new PriorityQueue<>(OLDEST_FIRST.reversed());
        long ended = 0;
        String after = "";
        Listing page;
        do {
            page = locks.page(prefix, after, MAX_KEYS);
            for (KeyValue entry : page.entries()) {
                after = entry.key();
                Instant end = endOf(entry);
                if (!end.isAfter(time)) {
                    ended++;
                    oldest.add(new Entry(entry.key(), entry.modRevision(), end));
                    if (oldest.size() > MAX_KEYS) {
                        oldest.remove();
                    }
                }
            }
        } while (page.more() && --pages > 0);
        long chosen = ended < BATCH_KEYS ? 0 : ended / 2;
        return oldest.stream().sorted(OLDEST_FIRST).limit(chosen).toList();
    }

    private static Instant endOf(KeyValue entry) {
        try {
            return Instant.parse(entry.text());
        } catch (DateTimeParseException notALock) {
            return Instant.MAX;
        }
    }

    /** Deletes in batches. A batch is left for the next sweep if one of its entries has changed. */
    static void delete(DistributedMap locks, List<Entry> oldest) {
        for (int from = 0; from < oldest.size(); from += BATCH_KEYS) {
            List<Entry> batch = oldest.subList(from, Math.min(oldest.size(), from + BATCH_KEYS));
            locks.commit(
                    new Transaction(
                            batch.stream()
                                    .map(each -> Compare.revision(each.name(), each.revision()))
                                    .toList(),
                            batch.stream().map(each -> Write.delete(each.name())).toList(),
                            List.of()));
        }
    }
}
