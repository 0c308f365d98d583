package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.rocksdb.TableRecord.Coverage;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The records of a database whose tables have passed their check. They are stored by the next
 * commit, so a check changes nothing, and no row is stored before the record that covers it.
 */
final class CheckedTables {
    /** The name of the record that stands for all tables until the first check. */
    private static final String ANY_TABLE = "";

    private final DeclaredTables declared;
    private final Map<String, Coverage> coverage = new HashMap<>();

    /** The records for the next commit. An empty value is a deletion. */
    private final Map<String, Optional<String>> unsaved = new HashMap<>();

    /** The declared tables that have decoded a row which they encoded. */
    private final Set<Table<?, ?>> proven = new HashSet<>();

    private CheckedTables(DeclaredTables declared) {
        this.declared = declared;
    }

    /** Returns the records that an imported database starts with. */
    static Map<String, Optional<String>> ofImport() {
        return Map.of(
                ANY_TABLE, Optional.of(TableRecord.of(Coverage.IMPORTED, List.of()).encode()));
    }

    /** Checks every declared table, and throws if this release cannot read one. */
    static CheckedTables check(Database database, DeclaredTables declared) throws IOException {
        Map<String, String> stored = database.tableRecords();
        Map<String, String> valid = database.areTableRecordsCurrent() ? stored : Map.of();
        CheckedTables checked = new CheckedTables(declared);
        // Writes to a table that is no longer declared would outdate its record.
        stored.keySet().forEach(name -> checked.unsaved.put(name, Optional.empty()));
        for (String name : declared.names()) {
            String text = valid.getOrDefault(name, valid.get(ANY_TABLE));
            TableRecord known = text == null ? null : TableRecord.decode(text);
            checked.record(name, new TableCheck(database, declared, name).run(known));
        }
        return checked;
    }

    private void record(String name, Coverage known) {
        coverage.put(name, known);
        unsaved.put(name, Optional.of(TableRecord.of(known, declared.named(name)).encode()));
    }

    /**
     * Keeps a later check from blaming a release for a row that was never readable: one from a
     * codec that only encodes, from {@link Table#RAW}, or from an undeclared table of the same
     * name.
     */
    void onPut(Table<?, ?> table, byte[] key, byte[] value) {
        if (proven.contains(table)) {
            return;
        }
        String name = table.isRaw() ? declared.nameOf(key) : table.name();
        if (name == null || coverage.getOrDefault(name, Coverage.SOME) == Coverage.SOME) {
            return;
        }
        List<Table<?, ?>> readers = declared.named(name);
        if (RowFailure.of(readers, new Row<>(key, value)) != null) {
            record(name, Coverage.SOME);
        } else if (declared.contains(table)) {
            proven.add(table);
        }
    }

    Map<String, Optional<String>> unsaved() {
        return unsaved;
    }
}
