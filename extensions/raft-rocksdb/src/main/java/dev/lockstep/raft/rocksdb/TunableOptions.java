package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.model.LogText;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The options of RocksDB that an application may set. They are listed one by one, so that an option
 * of a later RocksDB is refused until it is known to be harmless.
 */
final class TunableOptions {
    private static final Logger LOG = LoggerFactory.getLogger(RocksSettings.class);

    /** An option of the table format, which RocksDB's Java API sets only through a method. */
    static final String BLOCK_SIZE = "block_size";

    /** Another such option. It also decides whether indexes are partitioned. */
    static final String PARTITION_FILTERS = "partition_filters";

    private static final Set<String> OF_DATABASE =
            Set.of(
                    "bytes_per_sync",
                    "compaction_readahead_size",
                    "delayed_write_rate",
                    "info_log_level",
                    "keep_log_file_num",
                    "max_background_jobs",
                    "max_log_file_size",
                    "max_open_files",
                    "max_subcompactions",
                    "rate_limiter_bytes_per_sec",
                    "stats_dump_period_sec",
                    "use_direct_io_for_flush_and_compaction",
                    "use_direct_reads");

    private static final Set<String> OF_FAMILY =
            Set.of(
                    "bottommost_compression",
                    "compaction_pri",
                    "compression",
                    "compression_per_level",
                    "hard_pending_compaction_bytes_limit",
                    "level0_file_num_compaction_trigger",
                    "level0_slowdown_writes_trigger",
                    "level0_stop_writes_trigger",
                    "max_bytes_for_level_base",
                    "max_bytes_for_level_multiplier",
                    "max_compaction_bytes",
                    "max_write_buffer_number",
                    "memtable_op_scan_flush_trigger",
                    "memtable_prefix_bloom_size_ratio",
                    "optimize_filters_for_hits",
                    "paranoid_file_checks",
                    "periodic_compaction_seconds",
                    "soft_pending_compaction_bytes_limit",
                    "target_file_size_base",
                    "target_file_size_multiplier",
                    "write_buffer_size");

    /** Several times the longest value, a compression for each level. */
    private static final int MAX_CHARS = 1000;

    private TunableOptions() {}

    /** Throws {@link IllegalArgumentException} unless the option may be set to the value. */
    static void check(String name, String value) {
        if (name.length() > MAX_CHARS || value.length() > MAX_CHARS) {
            throw new IllegalArgumentException(
                    "the RocksDB option '%s' has a name or value of over %d characters"
                            .formatted(LogText.abbreviate(name), MAX_CHARS));
        }
        Set<String> all = new TreeSet<>(OF_DATABASE);
        all.addAll(OF_FAMILY);
        all.add(BLOCK_SIZE);
        all.add(PARTITION_FILTERS);
        if (!all.contains(name)) {
            throw new IllegalArgumentException(
                    "the RocksDB option '" + name + "' cannot be set; these can: " + all);
        }
        if (name.equals(PARTITION_FILTERS) && !value.matches("true|false")) {
            throw new IllegalArgumentException(
                    "the RocksDB option " + name + "=" + value + " must be true or false");
        }
        // RocksDB's parser would take what follows a semicolon for another option.
        boolean isWellFormed =
                value.matches(name.equals(BLOCK_SIZE) ? "[1-9][0-9]{2,7}" : "[\\w.:]+")
                        || (name.equals("max_open_files") && value.equals("-1"));
        // Only Windows could read Xpress, and no store opens with the others.
        boolean isUnusable =
                value.matches("(?i).*(Xpress|Custom).*|nan.*")
                        || (value.contains("kDisable") && name.startsWith("compression"))
                        || (value.matches("(?i)inf.*") && name.endsWith("multiplier"));
        if (!isWellFormed || isUnusable) {
            throw invalid(Map.of(name, value));
        }
        Optional<String> warning = NumericOption.check(name, value);
        RocksLibrary.load();
        database(Map.of(name, value)).close();
        family(Map.of(name, value)).close();
        warning.ifPresent(text -> LOG.warn("Check the settings of the store: {}", text));
    }

    /** Returns RocksDB's defaults with those options that concern the database. */
    static DBOptions database(Map<String, String> options) {
        Properties selected = select(options, OF_DATABASE);
        DBOptions parsed =
                selected.isEmpty() ? new DBOptions() : DBOptions.getDBOptionsFromProps(selected);
        if (parsed == null) {
            throw invalid(options);
        }
        return parsed;
    }

    /** Returns RocksDB's defaults with those options that concern a column family. */
    static ColumnFamilyOptions family(Map<String, String> options) {
        Properties selected = select(options, OF_FAMILY);
        ColumnFamilyOptions parsed =
                selected.isEmpty()
                        ? new ColumnFamilyOptions()
                        : ColumnFamilyOptions.getColumnFamilyOptionsFromProps(selected);
        if (parsed == null) {
            throw invalid(options);
        }
        return parsed;
    }

    private static Properties select(Map<String, String> options, Set<String> names) {
        Properties selected = new Properties();
        selected.putAll(options);
        selected.keySet().retainAll(names);
        return selected;
    }

    private static IllegalArgumentException invalid(Map<String, String> options) {
        return new IllegalArgumentException(
                "invalid value of a RocksDB option: "
                        + options
                        + ". Write it as in an OPTIONS file, such as 64M or kZSTD");
    }
}
