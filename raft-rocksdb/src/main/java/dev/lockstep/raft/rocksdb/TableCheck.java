package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.rocksdb.TableRecord.Coverage;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether this release reads the rows of one table. A large store cannot be decoded at
 * every start, so the check decodes a sample, and every row only if the codecs have changed since
 * the table's record. An application may always have lived with rows that it cannot decode, so the
 * less the record knows, the more rows must fail.
 */
final class TableCheck {
    private static final Logger LOG = LoggerFactory.getLogger(RocksStateMachine.class);

    /**
     * One failure in this many sampled rows is more than an earlier clean sample overlooks. For
     * comparison, 300 independent rows would show a rate of 1/100 in 19 of 20 samples.
     */
    private static final int OVERLOOKED_ONE_IN = 10;

    private final Database database;
    private final DeclaredTables declared;
    private final String name;
    private final List<Table<?, ?>> tables;
    private final KeyRange range;

    TableCheck(Database database, DeclaredTables declared, String name) {
        this.database = database;
        this.declared = declared;
        this.name = name;
        this.tables = declared.named(name);
        this.range = tables.get(0).range(null, null);
    }

    /**
     * Returns how many rows this release is known to read.
     *
     * @param record null if nothing is known about the rows
     * @throws IOException if the replica must halt
     */
    Coverage run(@Nullable TableRecord record) throws IOException {
        try {
            return check(record);
        } catch (UncheckedIOException e) {
            // No release is at fault. The replica halts if a command needs the corrupt rows.
            LOG.warn("Cannot read the table '{}' in {} to check it", name, database.path(), e);
            return Coverage.SOME;
        }
    }

    private Coverage check(@Nullable TableRecord record) throws IOException {
        RowSample sample = RowSample.of(database.latest(), range);
        if (record != null && !sample.rows().isEmpty()) {
            refuseMovedKeys(record);
        }
        List<RowFailure> failures = new ArrayList<>();
        for (Row<byte[], byte[]> row : sample.rows()) {
            RowFailure failure = decode(row);
            if (failure != null) {
                failures.add(failure);
            }
        }
        if (!failures.isEmpty()) {
            if (mustHalt(record, failures, sample.rows().size())) {
                throw unreadable(failures.get(0));
            }
            LOG.warn(
                    "{} of {} sampled rows of the table '{}' in {} are unreadable: {}. The replica"
                            + " continues, because they may have been so before. If this release"
                            + " changed the table's types, roll it back",
                    failures.size(),
                    sample.rows().size(),
                    name,
                    database.path(),
                    failures.get(0).describe(declared));
            return Coverage.SOME;
        }
        if (sample.isComplete()) {
            return Coverage.ALL;
        }
        if (record == null || record.coverage() == Coverage.IMPORTED) {
            return Coverage.SAMPLE;
        }
        if (record.coverage() != Coverage.SOME && record.mayBeUnreadableBy(tables)) {
            decodeAll();
            return Coverage.ALL;
        }
        return record.coverage();
    }

    /** Keys whose components or constants have moved may decode, but as other keys. */
    private void refuseMovedKeys(TableRecord record) throws IOException {
        List<String> moves = List.of();
        for (RowFormat format : record.formats()) {
            for (Table<?, ?> table : tables) {
                moves =
                        table.keys() instanceof KeyCodec<?> keys
                                ? keys.movesSince(format.keys())
                                : List.of();
                if (moves.isEmpty()) {
                    return;
                }
            }
        }
        if (!moves.isEmpty()) {
            throw new IOException(
                    "the keys of the table '%s' would be misread: %s. %s"
                            .formatted(name, String.join("; ", moves), KeyCodec.REMEDY));
        }
    }

    private boolean mustHalt(@Nullable TableRecord record, List<RowFailure> failures, int sampled) {
        boolean noneDecodes =
                failures.size() == sampled && failures.stream().noneMatch(RowFailure::mayBeOneWay);
        if (record == null) {
            return noneDecodes;
        }
        return switch (record.coverage()) {
            case ALL ->
                    record.mayBeUnreadableBy(tables)
                            || failures.size() == sampled
                            || !failures.stream().allMatch(RowFailure::mayBeOneWay);
            case SAMPLE ->
                    failures.stream().filter(each -> !each.mayBeOneWay()).count()
                                            * OVERLOOKED_ONE_IN
                                    >= sampled
                            || record.mayBeUnreadableBy(tables);
            case SOME -> noneDecodes && record.mayBeUnreadableBy(tables);
            case IMPORTED -> false;
        };
    }

    private void decodeAll() throws IOException {
        LOG.info(
                "Decoding every row of the table '{}' in {}, because its types have changed",
                name,
                database.path());
        Scan scan = new Scan(database.latest(), Collections.emptyNavigableMap(), range, false);
        for (var row = scan.next(); row != null; row = scan.next()) {
            RowFailure failure = decode(row);
            if (failure != null) {
                throw unreadable(failure);
            }
        }
    }

    private @Nullable RowFailure decode(Row<byte[], byte[]> row) throws InterruptedIOException {
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptedIOException("the check of table '" + name + "' was interrupted");
        }
        return RowFailure.of(tables, row);
    }

    private IOException unreadable(RowFailure failure) {
        return new IOException(
                "in the table '" + name + "', " + failure.describe(declared), failure.cause());
    }
}
