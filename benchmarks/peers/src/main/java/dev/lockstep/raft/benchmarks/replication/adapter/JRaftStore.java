package dev.lockstep.raft.benchmarks.replication.adapter;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.CompressionType;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/** Puts each batch of commands and its last index into RocksDB, in one unsynced write. */
final class JRaftStore extends StateMachineAdapter {
    private static final byte[] APPLIED_KEY = {0};

    /** Whether to read each old value, as {@code raft-rocksdb} does for its hash. */
    private static final boolean LOOKS_UP = Boolean.getBoolean("store.lookups");

    private final Counter counter;
    private final RocksDB database;
    private final WriteOptions unsynced;

    JRaftStore(Path directory, Counter counter) throws IOException {
        this.counter = counter;
        try {
            database = RocksDB.open(options(), directory.toString());
        } catch (RocksDBException e) {
            throw new IOException(e);
        }
        unsynced = new WriteOptions().setDisableWAL(true);
    }

    private static Options options() {
        Options options =
                new Options()
                        .setCreateIfMissing(true)
                        .setCompressionType(CompressionType.LZ4_COMPRESSION);
        if (LOOKS_UP) {
            options.setTableFormatConfig(
                    new BlockBasedTableConfig()
                            .setFilterPolicy(new BloomFilter(10))
                            .setBlockCache(new LRUCache(256 << 20)));
        }
        return options;
    }

    @Override
    public void onApply(Iterator entries) {
        List<Closure> waiting = new ArrayList<>();
        try (WriteBatch batch = new WriteBatch()) {
            long index = 0;
            for (; entries.hasNext(); entries.next()) {
                ByteBuffer command = entries.getData();
                counter.apply(command);
                byte[] value = new byte[command.remaining()];
                command.get(command.position(), value);
                byte[] key = StoreKeys.of(command);
                if (LOOKS_UP) {
                    database.get(key);
                }
                batch.put(key, value);
                index = entries.getIndex();
                if (entries.done() != null) {
                    waiting.add(entries.done());
                }
            }
            batch.put(APPLIED_KEY, Counter.encode(index));
            database.write(unsynced, batch);
        } catch (RocksDBException e) {
            throw new IllegalStateException("cannot write to the store", e);
        }
        waiting.forEach(done -> done.run(Status.OK()));
    }
}
