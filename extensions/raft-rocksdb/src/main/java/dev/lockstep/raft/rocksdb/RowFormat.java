package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.spi.DescribedFormat;
import dev.lockstep.raft.spi.FormatChange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** The descriptions of a table's codecs. That of a codec which cannot describe itself is empty. */
record RowFormat(String keys, String values) {
    static RowFormat of(Table<?, ?> table) {
        return new RowFormat(describe(table.keys()), describe(table.values()));
    }

    static String describe(Codec<?> codec) {
        return codec instanceof DescribedFormat format ? format.formatDescription() : "";
    }

    /** Returns whether no change is known. A codec that gains or loses its description is one. */
    boolean isReadBy(Table<?, ?> table) {
        RowFormat current = of(table);
        return keys.isEmpty() == current.keys.isEmpty()
                && values.isEmpty() == current.values.isEmpty()
                && changesTo(table).isEmpty();
    }

    /** Returns the changes to whichever of the tables has the fewest. There must be a table. */
    List<FormatChange> changesTo(List<Table<?, ?>> tables) {
        return tables.stream()
                .map(this::changesTo)
                .min(Comparator.comparingInt(List::size))
                .orElseThrow();
    }

    private List<FormatChange> changesTo(Table<?, ?> table) {
        String owner = " of table '" + table.name() + "'";
        List<FormatChange> changes =
                new ArrayList<>(changes("the keys" + owner, keys, table.keys()));
        changes.addAll(changes("the values" + owner, values, table.values()));
        return changes;
    }

    /** Returns no changes unless both releases describe the codec. */
    static List<FormatChange> changes(String place, String earlier, Codec<?> codec) {
        if (earlier.isEmpty() || !(codec instanceof DescribedFormat format)) {
            return List.of();
        }
        try {
            return format.formatChangesSince(earlier).stream()
                    .map(
                            change ->
                                    new FormatChange(
                                            place + ": " + change.message(),
                                            change.affectsOmittedValues()))
                    .toList();
        } catch (RuntimeException e) {
            return List.of(
                    new FormatChange(
                            place + " were written by another kind of codec: " + e, false));
        }
    }
}
