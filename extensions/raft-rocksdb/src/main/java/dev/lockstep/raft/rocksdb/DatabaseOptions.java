package dev.lockstep.raft.rocksdb;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.DBOptions;
import org.rocksdb.DataBlockIndexType;
import org.rocksdb.IndexType;
import org.rocksdb.WriteOptions;

/** The native options of one database, which must outlive it. */
final class DatabaseOptions implements AutoCloseable {
    final DBOptions database;
    final ColumnFamilyOptions family;
    final ColumnFamilyOptions metadata;
    final WriteOptions writes;
    final CompactRangeOptions compaction =
            new CompactRangeOptions()
                    .setExclusiveManualCompaction(false)
                    .setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized);
    private final BloomFilter filter = new BloomFilter(10);
    private final RocksMemory memory;

    DatabaseOptions(RocksSettings settings, boolean create) {
        memory = settings.memory();
        RocksMemory.Allocation shared = memory.acquire();
        Map<String, String> tuning = defaultTuning(memory);
        tuning.putAll(settings.options());
        // The Raft log is the write-ahead log. An atomic flush keeps rows and notes in step.
        writes = new WriteOptions().setDisableWAL(true);
        database =
                TunableOptions.database(tuning)
                        .setAtomicFlush(true)
                        .setCreateIfMissing(create)
                        .setCreateMissingColumnFamilies(create)
                        .setWriteBufferManager(shared.buffers())
                        .setAllowConcurrentMemtableWrite(false) // there is one writer
                        .setAvoidUnnecessaryBlockingIO(true) // a read deletes no obsolete file
                        .setAllowFAllocate(false) // would reserve megabytes for each idle group
                        .setMaxFileOpeningThreads(1)
                        .setMaxManifestFileSize(4 << 20) // each checkpoint copies it
                        .setStatsPersistPeriodSec(0);
        BlockBasedTableConfig tables =
                new BlockBasedTableConfig()
                        .setBlockCache(shared.cache())
                        .setBlockSize(
                                Long.parseLong(
                                        Objects.requireNonNull(
                                                tuning.get(TunableOptions.BLOCK_SIZE))))
                        .setFilterPolicy(filter)
                        .setDataBlockIndexType(DataBlockIndexType.kDataBlockBinaryAndHash)
                        .setCacheIndexAndFilterBlocks(true)
                        .setCacheIndexAndFilterBlocksWithHighPriority(true)
                        .setPinL0FilterAndIndexBlocksInCache(true)
                        // Fixed, because other releases read the files.
                        .setFormatVersion(6);
        // Partitioned, so that a cache miss does not read a file's whole index or filter.
        if (!"false".equals(tuning.get(TunableOptions.PARTITION_FILTERS))) {
            tables.setIndexType(IndexType.kTwoLevelIndexSearch).setPartitionFilters(true);
        }
        family = family(tuning, tables);
        tuning.remove("memtable_prefix_bloom_size_ratio"); // notes are read only at the start
        metadata = family(tuning, tables);
    }

    private static Map<String, String> defaultTuning(RocksMemory memory) {
        Map<String, String> tuning = new HashMap<>();
        tuning.put("bytes_per_sync", "1M"); // one large sync would delay those of the Raft log
        tuning.put("max_open_files", "512");
        tuning.put("stats_dump_period_sec", "0");
        tuning.put("max_log_file_size", "1M");
        tuning.put("keep_log_file_num", "2");
        tuning.put("compression", "kLZ4Compression");
        tuning.put("write_buffer_size", "" + Math.min(64 << 20, memory.activeBufferBytes()));
        tuning.put("memtable_prefix_bloom_size_ratio", memory.allowsBufferFilter() ? "0.005" : "0");
        tuning.put(TunableOptions.BLOCK_SIZE, "4096");
        return tuning;
    }

    private static ColumnFamilyOptions family(
            Map<String, String> tuning, BlockBasedTableConfig tables) {
        return TunableOptions.family(tuning)
                .setTableFormatConfig(tables)
                .setMemtableWholeKeyFiltering(true)
                .setArenaBlockSize(16 << 10); // the least that a group takes from the budget
    }

    @Override
    public void close() {
        compaction.close();
        writes.close();
        family.close();
        metadata.close();
        filter.close();
        database.close();
        memory.release();
    }
}
