package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.rocksdb.TableRecord.Coverage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * Records which rows of one table this release decodes, for the next release's {@link TableCheck}.
 * Decoding every written row would slow each command down. So it decodes the rows that the next
 * check will sample, when the store closes or makes a checkpoint, and a few written rows in case of
 * a crash.
 */
final class TableRecorder {
    /**
     * Once all slots are filled, one put in this many is decoded, for 1% of the cost of all. A
     * prime does not keep meeting the same put of each command.
     */
    private static final int PUTS_PER_TRIAL = 101;

    private final String name;
    private final List<Table<?, ?>> tables;
    private final Map<String, Optional<String>> unsaved;
    private final UnreadableRows unreadable;
    private Coverage coverage;
    private boolean hasFailures;

    /** Whether the application writes rows in an encoding that it has not declared. */
    private boolean hasOtherEncoding;

    // What the running command has written. It counts only if the command does not roll back.
    private final List<Row<byte[], byte[]>> trials = new ArrayList<>();
    private boolean writesOtherEncoding;
    private long runningPuts;

    private long puts;
    private long slotsUsed;

    TableRecorder(
            String name,
            List<Table<?, ?>> tables,
            Map<String, Optional<String>> unsaved,
            UnreadableRows unreadable,
            TableCheck.Result check) {
        this.name = name;
        this.tables = tables;
        this.unsaved = unsaved;
        this.unreadable = unreadable;
        coverage = check.coverage();
        saveCoverage();
        saveSample(check.outcomes());
        check.failures().forEach(this::onFailure);
    }

    /** Notes a row that one of the declared tables has encoded. */
    void onPut(byte[] key, byte[] value) {
        long number = puts + ++runningPuts;
        if (!hasOtherEncoding && (number <= RowEvidence.SLOTS || number % PUTS_PER_TRIAL == 0)) {
            trials.add(new Row<>(key, value));
        }
    }

    private void saveTrial(Row<byte[], byte[]> row) {
        boolean isDecoded = decodes(row);
        String outcome = RowEvidence.outcomeWithKey(row, isDecoded);
        unsaved.put(RowEvidence.slotName(name, slotsUsed++), Optional.of(outcome));
        if (isDecoded && puts >= RowEvidence.SLOTS && row.value().length <= RowSample.MAX_BYTES) {
            unsaved.put(name + RowEvidence.EXAMPLE, Optional.of(RowEvidence.exampleOf(row)));
        }
    }

    /**
     * Notes a row from {@link Table#RAW} or from an undeclared table of the same name. If the
     * declared codecs do not read it, they do not show which rows the application reads.
     */
    void onUndeclaredPut(byte[] key, byte[] value) {
        if (coverage != Coverage.SOME && !writesOtherEncoding) {
            writesOtherEncoding = RowFailure.of(tables, new Row<>(key, value)) != null;
        }
    }

    /** Records the rows that have been noted. */
    void endCommand() {
        puts += runningPuts;
        for (int i = 0; i < trials.size(); i++) {
            saveTrial(trials.get(i));
        }
        if (writesOtherEncoding) {
            hasOtherEncoding = true;
            coverage = Coverage.SOME;
            saveCoverage();
            saveSample(null);
        }
        forgetCommand();
    }

    void forgetCommand() {
        trials.clear();
        writesOtherEncoding = false;
        runningPuts = 0;
    }

    /** Replaces the evidence by a sample of the stored rows. */
    void sample(RowSource stored) {
        if (!hasOtherEncoding) {
            StringJoiner outcomes = new StringJoiner(" ");
            for (var row : RowSample.of(stored, tables.get(0).range(null, null)).rows()) {
                outcomes.add(RowEvidence.outcome(row, decodes(row)));
            }
            saveSample(outcomes.toString());
        }
    }

    private boolean decodes(Row<byte[], byte[]> row) {
        RowFailure failure = RowFailure.of(tables, row);
        if (failure != null) {
            onFailure(failure);
        }
        return failure == null;
    }

    private void onFailure(RowFailure failure) {
        unreadable.add(name, failure);
        Coverage left = failure.isRejectedValue() ? coverage : Coverage.SOME;
        if (!hasFailures || left != coverage) {
            hasFailures = true;
            coverage = left;
            saveCoverage();
        }
    }

    private void saveCoverage() {
        // The first record covers only a table without failures; the second is exact.
        unsaved.put(
                name,
                Optional.of(
                        TableRecord.of(hasFailures ? Coverage.SOME : coverage, tables).encode()));
        unsaved.put(name + RowEvidence.COVERAGE, Optional.of(coverage.name()));
    }

    private void saveSample(@Nullable String outcomes) {
        unsaved.put(name + RowEvidence.SAMPLE, Optional.ofNullable(outcomes));
        unsaved.put(name + RowEvidence.EXAMPLE, Optional.empty());
        for (int slot = 0; slot < Math.min(slotsUsed, RowEvidence.SLOTS); slot++) {
            unsaved.put(RowEvidence.slotName(name, slot), Optional.empty());
        }
        slotsUsed = 0;
        puts = Math.min(puts, RowEvidence.SLOTS - 1); // the next put leaves an example again
    }
}
