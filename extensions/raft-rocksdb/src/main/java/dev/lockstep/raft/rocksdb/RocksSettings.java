package dev.lockstep.raft.rocksdb;

import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * The settings of a {@link RocksStateMachine}'s store. Immutable. They are local, and may differ
 * between hosts and between starts.
 */
public final class RocksSettings {
    private static final RocksSettings DEFAULTS =
            new RocksSettings(RocksMemory.shared(), true, Map.of());

    private final RocksMemory memory;
    private final boolean hashesRows;
    private final Map<String, String> options;

    private RocksSettings(RocksMemory memory, boolean hashesRows, Map<String, String> options) {
        this.memory = memory;
        this.hashesRows = hashesRows;
        this.options = options;
    }

    /** Returns the defaults: {@link RocksMemory#shared}, the row hash, and no further option. */
    public static RocksSettings defaults() {
        return DEFAULTS;
    }

    /** Returns a copy with a budget of native memory, usually the same for all groups of a host. */
    public RocksSettings withMemory(RocksMemory memory) {
        return new RocksSettings(Objects.requireNonNull(memory, "memory"), hashesRows, options);
    }

    /**
     * Returns a copy whose store keeps no hash of its rows. A {@code put} then does not read the
     * old value, but <b>replicas that differ are not noticed</b>.
     *
     * <p>A store that is opened with the hash again first reads all its rows.
     */
    public RocksSettings withoutRowHash() {
        return new RocksSettings(memory, false, options);
    }

    /**
     * Returns a copy with one of RocksDB's options, written as in its option files, such as {@code
     * withOption("compression", "kZSTD")}. Only options for tuning are accepted: none that could
     * lose or reorder rows, move files, or keep another host from reading them.
     *
     * <p>A size is a whole number with an optional K, M, G or T. RocksDB ignores what follows, and
     * so reads {@code 1.5G} as 1. Such a value logs a warning.
     *
     * @throws IllegalArgumentException if the option is not accepted, or no store can work with the
     *     value. The message lists the accepted options
     */
    public RocksSettings withOption(String name, String value) {
        TunableOptions.check(name, value);
        Map<String, String> changed = new TreeMap<>(options);
        changed.put(name, value);
        return new RocksSettings(memory, hashesRows, changed);
    }

    RocksMemory memory() {
        return memory;
    }

    boolean hashesRows() {
        return hashesRows;
    }

    Map<String, String> options() {
        return options;
    }
}
