package dev.lockstep.raft.rocksdb;

import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.IndexType;
import org.rocksdb.WriteOptions;

/** The native options of one database, which must outlive it. */
final class DatabaseOptions implements AutoCloseable {
    final DBOptions database;
    final ColumnFamilyOptions family;
    final WriteOptions writes;
    private final BloomFilter filter;
    private final RocksMemory memory;

    DatabaseOptions(RocksMemory memory, boolean create) {
        this.memory = memory;
        RocksMemory.Allocation shared = memory.acquire();
        // The Raft log is the write-ahead log. An atomic flush keeps rows and notes in step.
        writes = new WriteOptions().setDisableWAL(true);
        database =
                new DBOptions()
                        .setAtomicFlush(true)
                        .setCreateIfMissing(create)
                        .setCreateMissingColumnFamilies(create)
                        .setWriteBufferManager(shared.buffers())
                        .setAllowFAllocate(false) // would reserve megabytes for each idle group
                        .setBytesPerSync(
                                1 << 20) // one large sync would delay those of the Raft log
                        .setMaxOpenFiles(512)
                        .setMaxFileOpeningThreads(1)
                        .setMaxManifestFileSize(4 << 20) // each checkpoint copies it
                        .setStatsDumpPeriodSec(0)
                        .setStatsPersistPeriodSec(0)
                        .setMaxLogFileSize(1 << 20)
                        .setKeepLogFileNum(2);
        filter = new BloomFilter(10);
        // Partitioned, so that a cache miss does not read a file's whole index or filter.
        BlockBasedTableConfig tables =
                new BlockBasedTableConfig()
                        .setBlockCache(shared.cache())
                        .setFilterPolicy(filter)
                        .setIndexType(IndexType.kTwoLevelIndexSearch)
                        .setPartitionFilters(true)
                        .setCacheIndexAndFilterBlocks(true)
                        .setCacheIndexAndFilterBlocksWithHighPriority(true)
                        .setFormatVersion(
                                6); // fixed, because hosts of other releases read the files
        family =
                new ColumnFamilyOptions()
                        .setTableFormatConfig(tables)
                        .setCompressionType(CompressionType.LZ4_COMPRESSION)
                        .setArenaBlockSize(
                                16 << 10); // the least that a group takes from the budget
        family.setWriteBufferSize(Math.min(family.writeBufferSize(), memory.activeBufferBytes()));
    }

    @Override
    public void close() {
        writes.close();
        family.close();
        filter.close();
        database.close();
        memory.release();
    }
}
