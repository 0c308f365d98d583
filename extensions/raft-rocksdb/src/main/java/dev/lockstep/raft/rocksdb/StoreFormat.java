package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.FormatChange;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Describes a state machine's codecs as {@link Texts}: commands, results, and then the name, keys
 * and values of each table.
 */
final class StoreFormat {
    private StoreFormat() {}

    static String describe(Codecs<?, ?, ?> codecs, DeclaredTables tables) {
        List<String> texts = new ArrayList<>();
        texts.add(RowFormat.describe(codecs.commands()));
        texts.add(RowFormat.describe(codecs.results()));
        for (String name : tables.names()) {
            for (Table<?, ?> table : tables.named(name)) {
                RowFormat format = RowFormat.of(table);
                texts.addAll(List.of(name, format.keys(), format.values()));
            }
        }
        return Texts.join(texts);
    }

    static List<FormatChange> changesSince(
            String description, Codecs<?, ?, ?> codecs, DeclaredTables tables) {
        List<String> texts = Texts.split(description);
        if (texts.size() % 3 != 2) {
            throw new IllegalArgumentException("not a description of a RocksStateMachine");
        }
        Set<FormatChange> changes = new LinkedHashSet<>();
        changes.addAll(RowFormat.changes("the commands", texts.get(0), codecs.commands()));
        changes.addAll(RowFormat.changes("the results", texts.get(1), codecs.results()));
        for (int i = 2; i < texts.size(); i += 3) {
            String name = texts.get(i);
            if (tables.named(name).isEmpty()) {
                changes.add(
                        new FormatChange(
                                "the table '"
                                        + name
                                        + "' is no longer declared, but earlier stores can contain"
                                        + " its rows. Declare it again under that name",
                                false));
            } else {
                RowFormat earlier = new RowFormat(texts.get(i + 1), texts.get(i + 2));
                changes.addAll(earlier.changesTo(tables.named(name)));
            }
        }
        return List.copyOf(changes);
    }
}
