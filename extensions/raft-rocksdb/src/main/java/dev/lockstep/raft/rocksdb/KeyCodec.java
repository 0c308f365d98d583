package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.rocksdb.key.KeyComponent;
import dev.lockstep.raft.rocksdb.key.KeyLayout;
import dev.lockstep.raft.rocksdb.key.KeyReader;
import dev.lockstep.raft.rocksdb.key.KeyWriter;
import dev.lockstep.raft.spi.DescribedFormat;
import dev.lockstep.raft.spi.FormatChange;
import java.util.List;

/** The codec of {@link Table#keyOf}. Thread-safe. */
final class KeyCodec<K> implements Codec<K>, DescribedFormat {
    static final String REMEDY = "Undo the change, or move the rows to a table with another name";

    /** Tells the table check that a key is unreadable, and not from a codec that only encodes. */
    static final class UnreadableKeyException extends IllegalArgumentException {
        private static final long serialVersionUID = 1;

        UnreadableKeyException(Class<?> type, RuntimeException cause) {
            super("not a key of the type " + type.getName() + ": " + cause.getMessage(), cause);
        }
    }

    private final Class<K> type;
    private final KeyComponent.Composite root;
    private final KeyLayout layout;

    KeyCodec(Class<K> type) {
        this.type = type;
        this.root = new KeyComponent.Composite(type.getSimpleName(), type, List.of());
        this.layout = new KeyLayout(root.fields().toList());
    }

    @Override
    public Payload encode(K key) {
        KeyWriter out = new KeyWriter();
        root.write(out, key);
        return out.toPayload();
    }

    /** Encodes values of consecutive components, of which the first has the given position. */
    Payload encodeComponents(int first, Object... values) {
        if (first + values.length > root.components.size()) {
            throw new IllegalArgumentException(
                    "%s has only the components %s, but the selection uses %d"
                            .formatted(
                                    root.path,
                                    root.components.stream().map(each -> each.path).toList(),
                                    first + values.length));
        }
        KeyWriter out = new KeyWriter();
        for (int i = 0; i < values.length; i++) {
            root.components.get(first + i).write(out, values[i]);
        }
        return out.toPayload();
    }

    @Override
    public K decode(Payload payload) {
        KeyReader in = new KeyReader(payload);
        try {
            Object key = root.read(in);
            in.end();
            return type.cast(key);
        } catch (RuntimeException e) {
            throw new UnreadableKeyException(type, e);
        }
    }

    @Override
    public String formatDescription() {
        return layout.describe();
    }

    @Override
    public List<FormatChange> formatChangesSince(String description) {
        KeyLayout earlier = KeyLayout.parse(description);
        List<String> changes =
                earlier == null
                        ? List.of("the earlier codec was not Table.keyOf")
                        : layout.changesSince(earlier);
        return changes.stream().map(each -> new FormatChange(each + ". " + REMEDY, false)).toList();
    }

    /** Returns the changes that decoding a key does not reveal. */
    List<String> movesSince(String description) {
        KeyLayout earlier = KeyLayout.parse(description);
        return earlier == null ? List.of() : layout.movesSince(earlier);
    }
}
