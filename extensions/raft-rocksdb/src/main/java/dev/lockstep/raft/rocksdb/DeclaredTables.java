package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.model.HostFinding;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The named tables of a state machine. Several may share a name. Thread-safe. */
final class DeclaredTables {
    private static final Logger LOG = LoggerFactory.getLogger(RocksStateMachine.class);

    /** Bounds the warnings for a program that computes its table names. */
    private static final int MAX_WARNINGS = 16;

    /** The names that were warned of, shared by all groups that run one class. */
    private static final class Warned extends ClassValue<Set<String>> {
        @Override
        protected Set<String> computeValue(Class<?> type) {
            return ConcurrentHashMap.newKeySet();
        }

        boolean add(Class<?> owner, Table<?, ?> table) {
            Set<String> names = get(owner);
            return names.size() < MAX_WARNINGS
                    && !names.contains(table.name())
                    && names.add(table.name());
        }
    }

    private static final Warned UNDECLARED = new Warned();
    private static final Warned UNORDERED = new Warned();

    private final Class<?> owner;
    private final Set<String> undeclared = new ConcurrentSkipListSet<>();
    private final Set<Table<?, ?>> all = new HashSet<>();
    private final Map<String, List<Table<?, ?>>> byName = new TreeMap<>();

    DeclaredTables(Class<?> owner, List<Table<?, ?>> tables) {
        this.owner = owner;
        for (Table<?, ?> table : tables) {
            if (!table.isRaw() && all.add(table)) {
                byName.computeIfAbsent(table.name(), unused -> new ArrayList<>()).add(table);
            }
        }
    }

    Set<String> names() {
        return byName.keySet();
    }

    List<Table<?, ?>> named(String name) {
        return byName.getOrDefault(name, List.of());
    }

    boolean contains(Table<?, ?> table) {
        return all.contains(table);
    }

    /** Returns the name of the declared tables that a stored key belongs to, if there are any. */
    @Nullable String nameOf(byte[] key) {
        for (Table<?, ?> table : all) {
            if (table.holds(key)) {
                return table.name();
            }
        }
        return null;
    }

    /** Warns once if a scanned table has JSON keys, given a bound or a key of the scan. */
    void onScan(Table<?, ?> table, byte[] key) {
        if (table.hasJsonKeys(key) && UNORDERED.add(owner, table)) {
            LOG.warn(
                    "{} scans the table '{}', whose keys are JSON. They sort as text, with"
                            + " components in alphabetical order and 10 before 9, so the order is"
                            + " not that of the keys. If it matters, use Table.keyOf for a record, or else Table.LONG or"
                            + " Table.STRING. Existing rows need a migration: let commands move"
                            + " them to a table with another name",
                    owner.getName(),
                    table.name());
        }
    }

    /** Warns once if a table that is in use is not declared. */
    void onUse(Table<?, ?> table) {
        if (table.isRaw() || contains(table) || byName.containsKey(table.name())) {
            return;
        }
        if (!undeclared.contains(table.name()) && undeclared.size() < MAX_WARNINGS) {
            undeclared.add(table.name());
        }
        if (UNDECLARED.add(owner, table)) {
            LOG.warn("{}", describeUndeclared(table.name()));
        }
    }

    /** Returns the undeclared tables that were used. The testkit fails on these findings. */
    List<HostFinding> findings() {
        return undeclared.stream()
                .map(name -> HostFinding.notChecked("tables", describeUndeclared(name)))
                .toList();
    }

    private String describeUndeclared(String name) {
        return owner.getName()
                + " uses the table '"
                + name
                + "' without declaring it, so its rows are not checked when a replica opens. A"
                + " release that renames it would read it as empty, and one that cannot read its"
                + " rows would halt every replica. Return the table from declaredTables()";
    }
}
