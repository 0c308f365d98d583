package dev.lockstep.raft.runtime.subscription;

import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.model.EventsCompacted;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.model.SubscriberTooSlow;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Holds a replica's newest events. One thread writes. Readers scan without a lock and check
 * afterwards that nothing they needed was removed, so the writer records each removal before making
 * it.
 */
final class EventBuffer {
    static final int CAPACITY_BYTES = 8 << 20;
    static final int PAGE_BYTES = 256 << 10;

    /** The approximate heap size of a batch or an event without its content. */
    private static final int OVERHEAD_BYTES = 96;

    /** The most topics that a read looks up in order to shorten its scan. */
    private static final int MAX_TOPIC_LOOKUPS = 32;

    private static final String ADVICE =
            ". The state is intact: read it with readStamped, and subscribe after the index of that read";

    private final GroupId group;
    private final NavigableMap<Long, EventBatch> batches = new ConcurrentSkipListMap<>();
    private final NavigableMap<String, Long> lastIndexByTopic = new ConcurrentSkipListMap<>();
    private final EvictedTopics evicted = new EvictedTopics();
    private long sizeBytes;
    private volatile long evictedIndex;

    /** The last index whose effects this replica obtained without running the command. */
    private volatile long skippedIndex;

    EventBuffer(GroupId group) {
        this.group = group;
    }

    /** Adds a batch, even one that exceeds the capacity by itself, and returns its weight. */
    long add(EventBatch batch) {
        long weightBytes = weightBytes(batch);
        sizeBytes += weightBytes;
        while (sizeBytes > CAPACITY_BYTES && !batches.isEmpty()) {
            EventBatch oldest = batches.firstEntry().getValue();
            evicted.add(oldest);
            evictedIndex = oldest.index();
            batches.pollFirstEntry();
            oldest.events()
                    .forEach(event -> lastIndexByTopic.remove(event.topic(), oldest.index()));
            sizeBytes -= weightBytes(oldest);
        }
        batches.put(batch.index(), batch);
        batch.events().forEach(event -> lastIndexByTopic.put(event.topic(), batch.index()));
        return weightBytes;
    }

    void skipTo(long index) {
        skippedIndex = index;
        batches.clear();
        lastIndexByTopic.clear();
        sizeBytes = 0;
    }

    /**
     * Returns the next page, which never ends before {@code afterIndex}.
     *
     * @throws EventsCompacted if a matching event may be missing
     */
    EventPage read(String prefix, long afterIndex, long appliedIndex) {
        long throughIndex = Math.max(afterIndex, appliedIndex);
        List<EventBatch> page = new ArrayList<>();
        long pageBytes = 0;
        long scanEnd = Math.max(afterIndex, Math.min(throughIndex, lastPossibleMatch(prefix)));
        for (EventBatch batch : batches.subMap(afterIndex, false, scanEnd, true).values()) {
            EventBatch matching = filter(batch, prefix);
            if (matching != null) {
                pageBytes += weightBytes(matching);
                if (pageBytes > PAGE_BYTES && !page.isEmpty()) {
                    throughIndex = batch.index() - 1;
                    break;
                }
                page.add(matching);
            }
        }
        if (afterIndex < skippedIndex) {
            throw new EventsCompacted(
                    missing(afterIndex)
                            + "it loaded its state at index "
                            + skippedIndex
                            + " from a snapshot or a durable store"
                            + ADVICE);
        }
        if (afterIndex < evictedIndex && evicted.mayMatch(prefix, afterIndex)) {
            throw new SubscriberTooSlow(
                    missing(afterIndex)
                            + "newer events have displaced those up to index "
                            + evictedIndex
                            + ADVICE);
        }
        return new EventPage(page, throughIndex);
    }

    /** Bounds a scan, so that thousands of narrow subscriptions do not each scan a whole burst. */
    private long lastPossibleMatch(String prefix) {
        long last = 0;
        int lookups = 0;
        for (Map.Entry<String, Long> topic : lastIndexByTopic.tailMap(prefix).entrySet()) {
            if (!topic.getKey().startsWith(prefix)) {
                break;
            }
            if (++lookups > MAX_TOPIC_LOOKUPS) {
                return Long.MAX_VALUE;
            }
            last = Math.max(last, topic.getValue());
        }
        return last;
    }

    private String missing(long afterIndex) {
        return "this replica of group " + group + " lacks events after index " + afterIndex + ": ";
    }

    private static @Nullable EventBatch filter(EventBatch batch, String prefix) {
        List<PublishedEvent> matching = null;
        for (PublishedEvent event : batch.events()) {
            if (event.topic().startsWith(prefix)) {
                if (matching == null) {
                    matching = new ArrayList<>();
                }
                matching.add(event);
            }
        }
        if (matching == null) {
            return null;
        }
        return matching.size() == batch.events().size()
                ? batch
                : new EventBatch(batch.index(), matching);
    }

    private static long weightBytes(EventBatch batch) {
        long bytes = OVERHEAD_BYTES;
        for (PublishedEvent event : batch.events()) {
            bytes += OVERHEAD_BYTES + 2L * event.topic().length() + event.data().size();
        }
        return bytes;
    }
}
