package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.model.Payload;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;

/**
 * Remembers where recent ascending scans found their first row. RocksDB steps over every deleted
 * key until it compacts them, so polling the head of a queue or of a table of timers would
 * otherwise take time in proportion to the rows removed since. Flushing and compacting them sooner
 * instead costs a busy queue ten times the CPU.
 */
final class EmptyRanges {
    private static final int CAPACITY = 64;

    /** Ranges without a stored row, by their start, least recently used first. */
    private final Map<Payload, KeyRange> ranges = new LinkedHashMap<>();

    List<Row<byte[], byte[]>> first(RowSource stored, KeyRange range) {
        Payload start = Payload.wrap(range.from());
        KeyRange known = ranges.remove(start);
        byte[] from = known == null ? range.from() : known.to();
        if (from == null || !range.contains(from)) {
            ranges.put(start, known == null ? range : known);
            return List.of();
        }
        List<Row<byte[], byte[]>> rows = stored.page(new KeyRange(from, range.to()), false, 1);
        ranges.put(
                start, new KeyRange(range.from(), rows.isEmpty() ? range.to() : rows.get(0).key()));
        if (ranges.size() > CAPACITY) {
            ranges.remove(ranges.keySet().iterator().next());
        }
        return rows;
    }

    /** Ends each range at the first key within it that a commit has written. */
    void shrink(NavigableSet<byte[]> written) {
        ranges.replaceAll(
                (start, range) -> {
                    byte[] key = written.ceiling(range.from());
                    return key != null && range.contains(key)
                            ? new KeyRange(range.from(), key)
                            : range;
                });
    }
}
