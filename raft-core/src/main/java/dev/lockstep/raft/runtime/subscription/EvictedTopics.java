package dev.lockstep.raft.runtime.subscription;

import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.PublishedEvent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Summarizes evicted events, so that eviction fails only subscribers that may have missed one.
 * Thread-safe.
 *
 * <p>It divides all strings into ranges, each with the last evicted index of its topics. A topic
 * starts in a range of its own. To stay small the summary merges the most similar neighbors, which
 * can cause false positives but no false negatives. It never merges across the ends of the prefix
 * of a subscriber that is between two calls, so the result for that prefix stays exact however many
 * other topics there are. A parked call needs no such protection.
 *
 * <p>Once it has had to merge, it records only the first and last topic of each <i>stem</i>: the
 * characters that the merged neighbors shared. That takes one hash lookup in place of a split and a
 * later merge. A stem that contains a tracked prefix is still recorded topic by topic.
 */
final class EvictedTopics {
    private static final long MAX_BYTES = 1 << 20;
    private static final long MIN_BYTES = 4 << 10;

    /** Tracked prefixes may take this many times the bytes of the other ranges. */
    private static final int PREFIX_SHARE = 4;

    /** A map entry, an index and a string without its content. */
    private static final int RANGE_BYTES = 104;

    /** Stems may take this fraction of the limit before they are entered in the ranges. */
    private static final int STEMS_DIVISOR = 4;

    /**
     * The load may change, so the stems' length is found again this often. That takes under 10,000
     * topics.
     */
    private static final int BATCHES_PER_STEM_LENGTH = 1 << 20;

    /** Each range reaches from its key to the next. */
    private final NavigableMap<String, Long> ranges = new TreeMap<>(Map.of("", 0L));

    /** The number of subscribers that are between two calls, by position, oldest first. */
    private final Map<Position, Integer> absent = new LinkedHashMap<>();

    /** The evicted topics that have yet to be entered in the ranges, by stem. */
    private final Map<String, Span> stems = new HashMap<>();

    /** The number of tracked positions inside each stem. */
    private final Map<String, Integer> trackedStems = new HashMap<>();

    private int stemLength = Integer.MAX_VALUE;
    private long batches;
    private final LongConsumer charge;
    private boolean closed;
    private long limitBytes = MAX_BYTES;
    private long rangeBytes;
    private long prefixBytes;
    private long stemBytes;

    private record Boundary(String key, int sharedLength) {}

    private record Position(String prefix, long index) {}

    /** The first and last of some topics in sorted order, and their last evicted index. */
    private static final class Span {
        String first;
        String last;
        long index;

        Span(String topic) {
            first = topic;
            last = topic;
        }

        void add(String topic, long evictedIndex) {
            if (topic.compareTo(last) > 0) {
                last = topic;
            } else if (topic.compareTo(first) < 0) {
                first = topic;
            }
            index = evictedIndex;
        }

        long sizeBytes() {
            return bytesOf(first) + 2L * last.length();
        }
    }

    /** Creates a summary that reports each change in the size of its tracked prefixes. */
    EvictedTopics(LongConsumer charge) {
        this.charge = charge;
    }

    synchronized void add(EventBatch batch) {
        Long index = batch.index();
        if (++batches % BATCHES_PER_STEM_LENGTH == 0) {
            setStemLength(Integer.MAX_VALUE);
        }
        for (PublishedEvent event : batch.events()) {
            String topic = event.topic();
            String stem = stemOf(topic);
            if (stem == null || trackedStems.containsKey(stem)) {
                addExactly(topic, index);
            } else {
                addToStem(stem, topic, batch.index());
            }
        }
    }

    private void addToStem(String stem, String topic, long index) {
        Span span = stems.get(stem);
        if (span == null) {
            span = new Span(topic);
            stems.put(stem, span);
        } else {
            stemBytes -= span.sizeBytes();
        }
        span.add(topic, index);
        stemBytes += span.sizeBytes();
        if (stemBytes > limitBytes / STEMS_DIVISOR) {
            enterStems();
            setStemLength(Math.max(1, stemLength - 1));
            mergeIfNeeded();
        }
    }

    private void addExactly(String topic, Long index) {
        String next = ranges.higherKey(topic);
        if (next == null || !isSuccessor(next, topic)) {
            split(topic + '\0');
        }
        if (ranges.put(topic, index) == null) {
            rangeBytes += bytesOf(topic);
        }
        mergeIfNeeded();
    }

    /** Returns null for text that is no longer than a stem. */
    private @Nullable String stemOf(String text) {
        return text.length() > stemLength ? text.substring(0, stemLength) : null;
    }

    private void enterStems() {
        for (Span span : stems.values()) {
            String end = span.last + '\0';
            split(span.first);
            split(end);
            ranges.subMap(span.first, end).replaceAll((_, known) -> Math.max(known, span.index));
        }
        stemBytes = 0;
        stems.clear();
    }

    private void setStemLength(int length) {
        if (length != stemLength) {
            stemLength = length;
            trackedStems.clear();
            absent.keySet().forEach(position -> countStem(position.prefix(), 1));
        }
    }

    private void countStem(String prefix, int change) {
        String stem = stemOf(prefix);
        if (stem != null) {
            trackedStems.merge(
                    stem, change, (count, more) -> count + more == 0 ? null : count + more);
        }
    }

    /** Keeps the results for a prefix exact for a subscriber that will resume after the index. */
    synchronized void track(String prefix, long index) {
        if (!closed && absent.merge(new Position(prefix, index), 1, Integer::sum) == 1) {
            countPrefix(prefix, 1);
            forgetDownTo(PREFIX_SHARE * limitBytes);
        }
    }

    /** Records that a subscriber has resumed, or never will. */
    synchronized void untrack(String prefix, long index) {
        Position position = new Position(prefix, index);
        if (absent.remove(position, 1)) {
            countPrefix(prefix, -1);
        } else {
            absent.computeIfPresent(position, (same, count) -> count - 1);
        }
    }

    synchronized long prefixBytes() {
        return prefixBytes;
    }

    /** Forgets the subscribers that have been absent longest. Most of those have closed. */
    synchronized void forgetDownTo(long bytes) {
        while (prefixBytes > bytes) {
            Iterator<Position> oldest = absent.keySet().iterator();
            countPrefix(oldest.next().prefix(), -1);
            oldest.remove();
        }
    }

    synchronized void close() {
        closed = true;
        forgetDownTo(0);
    }

    private void countPrefix(String prefix, int change) {
        countStem(prefix, change);
        long bytes = 2 * bytesOf(prefix) * change;
        prefixBytes += bytes;
        charge.accept(bytes);
    }

    /** Sets about how much heap the ranges take, apart from those of tracked prefixes. */
    synchronized void limitTo(long bytes) {
        long before = limitBytes;
        limitBytes = Math.max(MIN_BYTES, Math.min(MAX_BYTES, bytes));
        if (limitBytes > before) {
            setStemLength(Integer.MAX_VALUE);
        } else if (limitBytes < before) {
            enterStems();
        }
        forgetDownTo(PREFIX_SHARE * limitBytes);
        mergeIfNeeded();
    }

    synchronized boolean mayMatch(String prefix, long afterIndex) {
        enterStems();
        mergeIfNeeded();
        String end = endOf(prefix);
        for (Map.Entry<String, Long> range : ranges.tailMap(ranges.floorKey(prefix)).entrySet()) {
            if (end != null && range.getKey().compareTo(end) >= 0) {
                return false;
            }
            if (range.getValue() > afterIndex) {
                return true;
            }
        }
        return false;
    }

    synchronized long sizeBytes() {
        return rangeBytes;
    }

    private void split(String key) {
        if (ranges.putIfAbsent(key, ranges.floorEntry(key).getValue()) == null) {
            rangeBytes += bytesOf(key);
        }
    }

    /** Frees half of the bytes at once, because each pass visits all ranges. */
    private void mergeIfNeeded() {
        if (rangeBytes <= limitBytes + prefixBytes * 3 / 2) {
            return;
        }
        Set<String> kept = trackedBoundaries();
        kept.forEach(this::split);
        int mergedLength = stemLength;
        for (Boundary boundary : removableBoundaries(kept)) {
            if (rangeBytes <= limitBytes / 2 + prefixBytes) {
                break;
            }
            mergedLength = Math.min(mergedLength, boundary.sharedLength());
            String key = boundary.key();
            ranges.merge(ranges.lowerKey(key), ranges.remove(key), Math::max);
            rangeBytes -= bytesOf(key);
        }
        setStemLength(Math.max(1, mergedLength));
    }

    private Set<String> trackedBoundaries() {
        Set<String> boundaries = new HashSet<>();
        for (Position position : absent.keySet()) {
            boundaries.add(position.prefix());
            String end = endOf(position.prefix());
            if (end != null) {
                boundaries.add(end);
            }
        }
        return boundaries;
    }

    /** Lists first the boundaries whose removal affects only the longest prefixes. */
    private List<Boundary> removableBoundaries(Set<String> kept) {
        List<String> keys = new ArrayList<>(ranges.keySet());
        List<Boundary> removable = new ArrayList<>();
        for (int i = 1; i < keys.size(); i++) {
            if (!kept.contains(keys.get(i))) {
                String next = i + 1 < keys.size() ? keys.get(i + 1) : "";
                removable.add(new Boundary(keys.get(i), sharedLength(keys.get(i - 1), next)));
            }
        }
        removable.sort(Comparator.comparingInt(Boundary::sharedLength).reversed());
        return removable;
    }

    private static int sharedLength(String first, String second) {
        int limit = Math.min(first.length(), second.length());
        int length = 0;
        while (length < limit && first.charAt(length) == second.charAt(length)) {
            length++;
        }
        return length;
    }

    private static boolean isSuccessor(String next, String topic) {
        return next.length() == topic.length() + 1
                && next.charAt(topic.length()) == '\0'
                && next.startsWith(topic);
    }

    /** Returns the first string after all that have the prefix, or null if there is none. */
    private static @Nullable String endOf(String prefix) {
        for (int i = prefix.length() - 1; i >= 0; i--) {
            if (prefix.charAt(i) != Character.MAX_VALUE) {
                return prefix.substring(0, i) + (char) (prefix.charAt(i) + 1);
            }
        }
        return null;
    }

    private static long bytesOf(String key) {
        return RANGE_BYTES + 2L * key.length();
    }
}
