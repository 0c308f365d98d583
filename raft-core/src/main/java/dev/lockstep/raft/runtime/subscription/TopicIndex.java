package dev.lockstep.raft.runtime.subscription;

import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.PublishedEvent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds events by topic, so that thousands of narrow subscriptions do not each scan a whole burst
 * or a large batch. Readers build it for the range that they need, so events that nobody reads cost
 * nothing. Thread-safe.
 */
final class TopicIndex {
    private static final Comparator<Place> LOG_ORDER =
            Comparator.comparingLong(Place::index).thenComparingInt(Place::position);

    private final NavigableMap<String, Place> latest = new TreeMap<>();

    /** The events after this index are covered, up to {@link #lastIndex}. */
    private long baseIndex;

    private long lastIndex;

    /** An event, and the previous one of its topic. */
    private record Place(long index, int position, @Nullable Place earlier) {}

    /**
     * Returns the matching events of the batches in a range that have not been removed.
     *
     * @param maxTopics the number of topics beyond which a scan is cheaper
     * @return null if the prefix matches more topics
     */
    synchronized @Nullable List<EventBatch> find(
            BatchArray batches, String prefix, long afterIndex, long throughIndex, int maxTopics) {
        cover(batches, afterIndex, throughIndex);
        List<Place> places = new ArrayList<>();
        int topics = 0;
        for (Map.Entry<String, Place> topic : latest.tailMap(prefix).entrySet()) {
            if (!topic.getKey().startsWith(prefix)) {
                break;
            }
            if (++topics > maxTopics) {
                return null;
            }
            for (Place at = topic.getValue();
                    at != null && at.index > afterIndex;
                    at = at.earlier) {
                if (at.index <= throughIndex) {
                    places.add(at);
                }
            }
        }
        places.sort(LOG_ORDER);
        return collect(batches, places);
    }

    private void cover(BatchArray batches, long afterIndex, long throughIndex) {
        long covered = lastIndex - baseIndex;
        if (afterIndex < baseIndex) {
            // Doubles the range, so that ever earlier readers do not each build it again.
            restartAfter(Math.min(afterIndex, baseIndex - covered));
        } else if (afterIndex - lastIndex > covered) {
            restartAfter(afterIndex); // cheaper than covering the gap
        }
        for (int slot = batches.slotAfter(lastIndex); slot < batches.end(); slot++) {
            EventBatch batch = batches.at(slot);
            if (batch != null && batch.index() > throughIndex) {
                break;
            }
            if (batch != null) {
                add(batch);
            }
        }
        lastIndex = Math.max(lastIndex, throughIndex);
    }

    private void restartAfter(long index) {
        latest.clear();
        baseIndex = index;
        lastIndex = index;
    }

    private void add(EventBatch batch) {
        for (int i = 0; i < batch.events().size(); i++) {
            int position = i;
            latest.compute(
                    batch.events().get(i).topic(),
                    (_, earlier) -> new Place(batch.index(), position, earlier));
        }
    }

    private static List<EventBatch> collect(BatchArray batches, List<Place> places) {
        List<EventBatch> found = new ArrayList<>();
        for (int next = 0; next < places.size(); ) {
            long index = places.get(next).index;
            EventBatch batch = batches.find(index);
            List<PublishedEvent> events = new ArrayList<>();
            for (; next < places.size() && places.get(next).index == index; next++) {
                if (batch != null) {
                    events.add(batch.events().get(places.get(next).position));
                }
            }
            if (batch != null) {
                found.add(new EventBatch(index, events));
            }
        }
        return found;
    }
}
