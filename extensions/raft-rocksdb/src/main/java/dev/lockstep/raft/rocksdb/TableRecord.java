package dev.lockstep.raft.rocksdb;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The codecs that last passed the check of a table, and how many of its rows they are known to
 * read. Stored as {@link Texts}: the coverage, and then the keys and values of each format.
 */
record TableRecord(Coverage coverage, List<RowFormat> formats) {
    enum Coverage {
        /** These codecs or compatible ones have written or decoded every row. */
        ALL,
        /** Some rows are of unknown origin, and every sampled one was decoded. */
        SAMPLE,
        /** The application runs with rows that these codecs do not decode. */
        SOME,
        /** The rows were imported, and may await a command that converts them. */
        IMPORTED
    }

    static TableRecord of(Coverage coverage, List<Table<?, ?>> tables) {
        return new TableRecord(coverage, tables.stream().map(RowFormat::of).toList());
    }

    /** Returns whether the descriptions leave open that the tables read less than these codecs. */
    boolean mayBeUnreadableBy(List<Table<?, ?>> tables) {
        List<RowFormat> current = tables.stream().map(RowFormat::of).toList();
        if (current.size() < formats.size()) {
            return true;
        }
        for (RowFormat format : formats) {
            if (!current.contains(format) && tables.stream().noneMatch(format::isReadBy)) {
                return true;
            }
        }
        return false;
    }

    String encode() {
        List<String> texts = new ArrayList<>(List.of(coverage.name()));
        formats.forEach(format -> texts.addAll(List.of(format.keys(), format.values())));
        return Texts.join(texts);
    }

    /** Returns null for a record in a later release's format. */
    static @Nullable TableRecord decode(String text) {
        try {
            List<String> texts = Texts.split(text);
            List<RowFormat> formats = new ArrayList<>();
            for (int i = 1; i < texts.size(); i += 2) {
                formats.add(new RowFormat(texts.get(i), texts.get(i + 1)));
            }
            return new TableRecord(Coverage.valueOf(texts.get(0)), formats);
        } catch (IllegalArgumentException | IndexOutOfBoundsException unknown) {
            return null;
        }
    }
}
