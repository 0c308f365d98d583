package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.rocksdb.TableRecord.Coverage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The rows of a table that the previous release tried to decode, and the outcomes. They are stored
 * beside the {@link TableRecord}, as words that a space separates:
 *
 * <ul>
 *   <li>{@code TABLE/coverage}: the coverage, without regard to rejected values;
 *   <li>{@code TABLE/sample}: an outcome for each row of the last {@link RowSample};
 *   <li>{@code TABLE/0} to {@code TABLE/255}: the outcome and the key of a row written since;
 *   <li>{@code TABLE/row}: the key and the value of the last such row that was decoded.
 * </ul>
 *
 * <p>An outcome is {@code +} if the row was decoded or else {@code -}, and its {@link RowHash}.
 * Hashes, keys and values are hexadecimal.
 *
 * @param coverage null if the previous release recorded nothing
 * @param outcomes whether a row was decoded, by its hash
 * @param keys the keys of the rows written since the sample, which the next sample may lack
 * @param example a row that was decoded, for when all rows with an outcome have been overwritten
 */
record RowEvidence(
        @Nullable Coverage coverage,
        Map<Long, Boolean> outcomes,
        List<byte[]> keys,
        @Nullable Row<byte[], byte[]> example) {
    static final String COVERAGE = "/coverage";
    static final String SAMPLE = "/sample";
    static final String EXAMPLE = "/row";
    static final int SLOTS = RowSample.FIRST_ROWS;

    /** A longer key is not stored, so that all slots take no more than a sample. */
    private static final int MAX_KEY_BYTES = RowSample.MAX_BYTES / SLOTS / 2;

    private static final HexFormat HEX = HexFormat.of();

    /** Reads a table's evidence. Records in a later release's format count as none. */
    static RowEvidence read(String table, Map<String, String> records) {
        try {
            Coverage coverage = Coverage.valueOf(records.getOrDefault(table + COVERAGE, ""));
            String[] row = records.getOrDefault(table + EXAMPLE, "").split(" ", -1);
            var example =
                    row.length == 2 ? new Row<>(HEX.parseHex(row[0]), HEX.parseHex(row[1])) : null;
            RowEvidence evidence =
                    new RowEvidence(coverage, new HashMap<>(), new ArrayList<>(), example);
            evidence.add(records.getOrDefault(table + SAMPLE, ""));
            for (int slot = 0; slot < SLOTS; slot++) {
                evidence.add(records.getOrDefault(slotName(table, slot), ""));
            }
            return evidence;
        } catch (IllegalArgumentException absentOrUnknown) {
            return new RowEvidence(null, Map.of(), List.of(), null);
        }
    }

    private void add(String words) {
        for (String word : words.split(" ", -1)) {
            if (word.startsWith("+") || word.startsWith("-")) {
                outcomes.put(
                        HexFormat.fromHexDigitsToLong(word.substring(1)), word.startsWith("+"));
            } else if (!word.isEmpty()) {
                keys.add(HEX.parseHex(word));
            }
        }
    }

    static String slotName(String table, long slot) {
        return table + "/" + slot % SLOTS;
    }

    static String exampleOf(Row<byte[], byte[]> row) {
        return HEX.formatHex(row.key()) + " " + HEX.formatHex(row.value());
    }

    static String outcome(Row<byte[], byte[]> row, boolean isDecoded) {
        return (isDecoded ? "+" : "-") + HEX.toHexDigits(RowHash.of(row.key(), row.value()));
    }

    static String outcomeWithKey(Row<byte[], byte[]> row, boolean isDecoded) {
        return outcome(row, isDecoded)
                + (row.key().length > MAX_KEY_BYTES ? "" : " " + HEX.formatHex(row.key()));
    }

    /**
     * Returns whether the previous release decoded the row, or {@code unknown} if it never tried.
     */
    boolean wasDecoded(Row<byte[], byte[]> row, boolean unknown) {
        return outcomes.getOrDefault(RowHash.of(row.key(), row.value()), unknown);
    }
}
