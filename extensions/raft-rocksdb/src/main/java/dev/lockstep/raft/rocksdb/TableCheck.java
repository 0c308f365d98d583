package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.rocksdb.TableRecord.Coverage;
import dev.lockstep.raft.spi.DescribedFormat;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether this release reads the rows of one table. A large store cannot be decoded at
 * every start, so the check decodes a sample, and every row only if the codecs have changed since
 * the table's record.
 *
 * <p>A halt helps only if there is a release to return to. So a row counts against this release
 * only if the previous one decoded it, or never tried and had another format.
 */
final class TableCheck {
    private static final Logger LOG = LoggerFactory.getLogger(RocksStateMachine.class);

    /**
     * A table with rows of unknown origin may hold obsolete ones that no command reads, so a
     * release may lose fewer than one sampled row in this many.
     */
    private static final int TOLERATED_ONE_IN = 10;

    /**
     * The result of a check that passed.
     *
     * @param coverage how many rows this release is known to read, apart from the failures
     * @param outcomes the {@link RowEvidence} of the sample
     */
    record Result(Coverage coverage, String outcomes, List<RowFailure> failures) {}

    private final Path directory;
    private final RowSource stored;
    private final DeclaredTables declared;
    private final String name;
    private final List<Table<?, ?>> tables;
    private final KeyRange range;
    private final @Nullable TableRecord record;
    private final RowEvidence evidence;
    private final boolean hasChangedFormat;
    private final List<RowFailure> failures = new ArrayList<>();

    /** Prepares the check. The record is null if nothing is known about the rows. */
    TableCheck(
            Path directory,
            RowSource stored,
            DeclaredTables declared,
            String name,
            @Nullable TableRecord record,
            RowEvidence evidence) {
        this.directory = directory;
        this.stored = stored;
        this.declared = declared;
        this.name = name;
        this.tables = declared.named(name);
        this.range = tables.get(0).range(null, null);
        this.record = record;
        this.evidence = evidence;
        this.hasChangedFormat = record != null && record.mayBeUnreadableBy(tables);
    }

    /** Runs the check, and throws if the replica must halt. */
    Result run() throws IOException {
        try {
            return check();
        } catch (UncheckedIOException e) {
            // No release is at fault. The replica halts if a command needs the corrupt rows.
            LOG.warn("Cannot read the table '{}' in {} to check it", name, directory, e);
            return new Result(Coverage.SOME, "", List.of());
        }
    }

    private Result check() throws IOException {
        RowSample sample = RowSample.of(stored, range).withRowsOf(stored, evidence.keys());
        if (record != null && !sample.rows().isEmpty()) {
            refuseMovedKeys(record);
        }
        StringJoiner outcomes = new StringJoiner(" ");
        for (Row<byte[], byte[]> row : sample.rows()) {
            RowFailure failure = decode(row);
            outcomes.add(RowEvidence.outcome(row, failure == null));
            if (failure != null) {
                failures.add(failure);
            }
        }
        Coverage earlier =
                record == null
                        ? null
                        : Objects.requireNonNullElse(evidence.coverage(), record.coverage());
        if (!failures.isEmpty() && mustHalt(earlier, sample)) {
            throw unreadable(
                    failures.stream().filter(this::isNew).findFirst().orElse(failures.get(0)));
        }
        Coverage coverage = sample.isComplete() ? Coverage.ALL : checkOtherRows(earlier);
        return new Result(coverage, outcomes.toString(), failures);
    }

    private Coverage checkOtherRows(@Nullable Coverage earlier) throws IOException {
        if (earlier == null || earlier == Coverage.IMPORTED) {
            return Coverage.SAMPLE;
        }
        if (earlier != Coverage.SOME && hasChangedFormat) {
            decodeAll();
            return Coverage.ALL;
        }
        return earlier;
    }

    /** Refuses keys whose components or constants have moved: they may decode as other keys. */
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

    /** Returns whether the previous release read the row, as far as can be known. */
    private boolean isNew(RowFailure failure) {
        return evidence.wasDecoded(failure.row(), hasChangedFormat && !failure.isRejectedValue());
    }

    private boolean mustHalt(@Nullable Coverage earlier, RowSample sample) {
        int sampled = sample.rows().size();
        boolean noneDecodes =
                failures.size() == sampled && failures.stream().noneMatch(RowFailure::mayBeOneWay);
        // Lockstep 0.5 and 0.6 left no evidence, but a whole large table was hardly unreadable.
        boolean losesLargeTable =
                noneDecodes
                        && evidence.coverage() == null
                        && (sampled >= RowSample.FIRST_ROWS || !sample.isComplete());
        if (earlier == null) {
            return noneDecodes
                    && failures.stream().noneMatch(RowFailure::isRejectedValue)
                    && (losesLargeTable || failures.stream().allMatch(this::hasDescribedCodec));
        }
        long newFailures = failures.stream().filter(this::isNew).count();
        // A decoder that has become stricter also answers for the rows that were never tried.
        boolean isStricter =
                earlier != Coverage.SOME
                        && evidence.example() != null
                        && RowFailure.of(tables, evidence.example()) != null;
        long lostRows =
                failures.stream()
                        .filter(
                                each ->
                                        !each.mayBeOneWay()
                                                && evidence.wasDecoded(each.row(), isStricter))
                        .count();
        long readRows = sampled - failures.size() + lostRows;
        boolean losesMany = lostRows > 0 && lostRows * TOLERATED_ONE_IN >= readRows;
        boolean formatFails = hasChangedFormat && newFailures > 0;
        return switch (earlier) {
            case ALL -> formatFails || losesLargeTable || lostRows > 0 || newFailures == sampled;
            case SAMPLE -> formatFails || losesLargeTable || losesMany;
            case SOME -> (formatFails && noneDecodes) || losesMany;
            case IMPORTED -> false;
        };
    }

    /** Returns whether the codec reads all that it writes, unless it reports a rejected value. */
    private boolean hasDescribedCodec(RowFailure failure) {
        return tables.stream()
                .allMatch(
                        table ->
                                (failure.inKey() ? table.keys() : table.values())
                                        instanceof DescribedFormat);
    }

    private void decodeAll() throws IOException {
        LOG.info(
                "Decoding every row of the table '{}' in {}, because its types have changed",
                name,
                directory);
        Scan scan = new Scan(stored, Collections.emptyNavigableMap(), range, false);
        for (var row = scan.next(); row != null; row = scan.next()) {
            RowFailure failure = decode(row);
            if (failure != null && isNew(failure)) {
                throw unreadable(failure);
            }
            if (failure != null && failures.size() < UnreadableRows.MAX_ROWS) {
                failures.add(failure);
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
