package dev.lockstep.raft.runtime.subscription;

import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.PublishedEvent;
import java.util.HashMap;
import java.util.Map;

/**
 * Summarizes evicted events, so that eviction fails only subscribers that may have missed one. To
 * stay small it truncates topics, which can cause false positives but no false negatives.
 * Thread-safe.
 */
final class EvictedTopics {
    private static final int MAX_TOPICS = 512;
    private static final int MIN_TOPICS = 16;

    /** The most heap that one topic takes. */
    private static final int TOPIC_BYTES = 256;

    private Map<String, Long> lastIndexes = new HashMap<>();
    private int maxLength = 128;

    synchronized void add(EventBatch batch) {
        for (PublishedEvent event : batch.events()) {
            lastIndexes.put(truncate(event.topic()), batch.index());
            limitTo(MAX_TOPICS);
        }
    }

    /** Merges topics until the summary takes about this much heap. */
    synchronized void shrinkTo(long bytes) {
        limitTo(Math.max(MIN_TOPICS, bytes / TOPIC_BYTES));
    }

    private void limitTo(long topics) {
        while (lastIndexes.size() > topics) {
            maxLength =
                    lastIndexes.keySet().stream().mapToInt(String::length).max().orElseThrow() - 1;
            Map<String, Long> merged = new HashMap<>();
            lastIndexes.forEach((topic, index) -> merged.merge(truncate(topic), index, Math::max));
            lastIndexes = merged;
        }
    }

    synchronized boolean mayMatch(String prefix, long afterIndex) {
        String truncated = truncate(prefix);
        return lastIndexes.entrySet().stream()
                .anyMatch(
                        last ->
                                last.getValue() > afterIndex
                                        && last.getKey().startsWith(truncated));
    }

    private String truncate(String topic) {
        return topic.substring(0, Math.min(topic.length(), maxLength));
    }
}
