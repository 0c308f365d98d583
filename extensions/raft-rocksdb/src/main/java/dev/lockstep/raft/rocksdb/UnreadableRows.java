package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.model.HostFinding;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports rows that this release cannot decode, until they are replaced or deleted. Only {@link
 * #findings} is thread-safe.
 */
final class UnreadableRows {
    private static final Logger LOG = LoggerFactory.getLogger(RocksStateMachine.class);

    /** Bounds the findings of a store. */
    static final int MAX_ROWS = 8;

    private static final String CHECK = "faults";
    private static final String REMEDY =
            "A query that reads the row fails, and a command that reads it halts every replica. If"
                    + " the previous release read it, roll back. Otherwise let a command delete or"
                    + " replace it without reading it";

    private record Report(long rowHash, HostFinding finding) {}

    private final DeclaredTables declared;
    private final Path directory;
    private final Map<byte[], Report> byKey = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
    private final Set<String> loggedTables = new HashSet<>();

    UnreadableRows(DeclaredTables declared, Path directory) {
        this.declared = declared;
        this.directory = directory;
    }

    void add(String table, RowFailure failure) {
        if (failure.mayBeOneWay()) {
            return;
        }
        String message =
                "the table '" + table + "' has an unreadable row: " + failure.describe(declared);
        if (loggedTables.add(table)) {
            LOG.warn("In {}, {}. {}", directory, message, REMEDY);
        }
        if (byKey.size() < MAX_ROWS) {
            // Other bytes raise no alarm, because the application may read them with another codec.
            HostFinding finding =
                    failure.isRejectedValue()
                            ? HostFinding.warning(CHECK, message, REMEDY)
                            : HostFinding.notChecked(CHECK, message + ". " + REMEDY);
            var row = failure.row();
            byKey.put(row.key(), new Report(RowHash.of(row.key(), row.value()), finding));
        }
    }

    void onCommit(Map<byte[], Optional<byte[]>> changes) {
        byKey.forEach(
                (key, report) -> {
                    Optional<byte[]> value = changes.get(key);
                    if (value != null && RowHash.of(key, value.orElse(null)) != report.rowHash()) {
                        byKey.remove(key);
                    }
                });
    }

    List<HostFinding> findings() {
        return byKey.values().stream().map(Report::finding).toList();
    }
}
