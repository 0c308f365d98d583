package dev.lockstep.raft.jackson;

import com.fasterxml.jackson.core.Base64Variants;
import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Presents a {@link Capture} to the shapes that write it. Arrays, and the records and collections
 * that can hold them, are replaced by stand-ins that stream from the {@link ArrayStore} and write
 * {@link Marks}. Real ones would need all arrays on the heap, and would lose their identities.
 */
final class StandIns {
    private final Capture capture;
    private final ArrayStore arrays;
    private final Rebuilder rebuilder;
    private final Set<Object> shared;

    /** Numbered as they are written, so that equal states have equal bytes. */
    private final IdentityHashMap<Object, Integer> ids = new IdentityHashMap<>();

    /**
     * Creates the stand-ins of one snapshot.
     *
     * @param rebuilder provides the values that hold no arrays
     * @param shared the arrays and records that the state holds more than once, by identity
     */
    StandIns(Capture capture, ArrayStore arrays, Rebuilder rebuilder, Set<Object> shared) {
        this.capture = capture;
        this.arrays = arrays;
        this.rebuilder = rebuilder;
        this.shared = shared;
    }

    Object state() {
        return Objects.requireNonNull(at(capture.root, 0));
    }

    private @Nullable Object at(Layout declared, int slot) {
        Object value = capture.value(slot);
        Layout layout = declared.of(value);
        if (value == null || !layout.holdsArrays) {
            return rebuilder.at(declared, slot);
        }
        try {
            return switch (layout.kind) {
                case RECORD -> record(layout, value, slot);
                case OPTIONAL -> Optional.ofNullable(at(layout.parts[0], slot + 1));
                case SEQUENCE, SET, MAP ->
                        CapturedViews.of(capture, layout, capture.resolve(slot), this::at);
                case COPIED, SCALAR, SEALED ->
                        new OfArray((byte[]) value, capture.original(slot + 1));
            };
        } catch (RuntimeException e) {
            throw StatePath.failure(capture, slot, e);
        }
    }

    private OfRecord record(Layout layout, Object original, int slot) {
        @Nullable Object[] values = new Object[layout.parts.length];
        for (int i = 0, at = slot + 1; i < values.length; i++) {
            if (layout.parts[i].mutable) {
                values[i] = at(layout.parts[i], at);
                at = capture.next(at);
            } else {
                values[i] = layout.components[i].of(original);
            }
        }
        return new OfRecord(layout, original, values);
    }

    private void mark(Object original, int length, JsonGenerator out) throws IOException {
        int id = shared.contains(original) ? ids.computeIfAbsent(original, o -> ids.size() + 1) : 0;
        if (id > 0 || length > ArrayStore.CHUNK_BYTES) {
            out.writeRaw(Marks.format(id, length));
        }
    }

    /** Stands in for a record. */
    final class OfRecord {
        private final Layout layout;
        private final Object original;
        private final @Nullable Object[] values;

        private OfRecord(Layout layout, Object original, @Nullable Object[] values) {
            this.layout = layout;
            this.original = original;
            this.values = values;
        }

        Class<?> type() {
            return original.getClass();
        }

        @SuppressWarnings("ReferenceEquality") // a shape creates each of its components once
        @Nullable Object get(RecordShape.Component component) {
            int position = 0;
            while (layout.components[position] != component) {
                position++;
            }
            return values[position];
        }

        void writeMark(JsonGenerator out) throws IOException {
            mark(original, 0, out);
        }
    }

    /** Stands in for an array. */
    final class OfArray {
        /** Gives only the identity and the length. */
        private final byte[] original;

        private final Object stored;

        private OfArray(byte[] original, Object stored) {
            this.original = original;
            this.stored = stored;
        }

        void write(JsonGenerator out) throws IOException {
            mark(original, original.length, out);
            out.writeBinary(Base64Variants.MIME_NO_LINEFEEDS, open(), original.length);
        }

        int compareTo(OfArray other) {
            if (stored instanceof byte[] first && other.stored instanceof byte[] second) {
                return Arrays.compare(first, second);
            }
            try (InputStream first = open();
                    InputStream second = other.open()) {
                // Most arrays differ early, so the first reads are short.
                for (int size = 64; ; size = Math.min(2 * size, ArrayStore.CHUNK_BYTES)) {
                    byte[] part = first.readNBytes(size);
                    int order = Arrays.compare(part, second.readNBytes(size));
                    if (order != 0 || part.length < size) {
                        return order;
                    }
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private InputStream open() {
            return arrays.open(stored, original.length);
        }
    }
}
