package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.model.Payload;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects the keys that {@link RocksStateMachine#expectRows} names. Valid only during that call.
 */
public final class ExpectedRows {
    final List<byte[]> keys = new ArrayList<>();

    ExpectedRows() {}

    /** Names a row of {@link Table#RAW}. */
    public void add(Payload key) {
        add(Table.RAW, key);
    }

    /** Names a row, which need not exist. */
    public <K> void add(Table<K, ?> table, K key) {
        keys.add(table.encodeKey(key));
    }
}
