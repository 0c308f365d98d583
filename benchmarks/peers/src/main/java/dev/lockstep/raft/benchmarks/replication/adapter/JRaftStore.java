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
import java.util.Objects;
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

    private final boolean readsOldValue;
    private final Counter counter;
    private final StoreKeys keys;
    private final RocksDB database;
    private final WriteOptions unsynced;

    JRaftStore(Path directory, Counter counter, StoreMode mode) throws IOException {
        readsOldValue = mode.reads();
        this.counter = counter;
        keys = new StoreKeys(mode.keys());
        try {
            database = RocksDB.open(options(mode), directory.toString());
        } catch (RocksDBException e) {
            throw new IOException(e);
        }
        unsynced = new WriteOptions().setDisableWAL(true);
    }

    private Options options(StoreMode mode) {
        Options options =
                new Options()
                        .setCreateIfMissing(true)
                        .setCompressionType(CompressionType.LZ4_COMPRESSION);
        if (readsOldValue) {
            options.setTableFormatConfig(
                    new BlockBasedTableConfig()
                            .setFilterPolicy(new BloomFilter(10))
                            .setBlockCache(new LRUCache((mode.isSlow() ? 16 : 128) << 20)));
        }
        return mode.isSlow() ? options.setWriteBufferSize(8 << 20) : options;
    }

    byte[] read(long sequence) throws RocksDBException {
        return Objects.requireNonNull(database.get(keys.of(sequence)), "a written row is missing");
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
                byte[] key = keys.of(command);
                if (readsOldValue) {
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
