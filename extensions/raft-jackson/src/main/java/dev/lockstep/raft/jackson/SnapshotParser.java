package dev.lockstep.raft.jackson;

import com.fasterxml.jackson.core.Base64Variants;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The parser of one restore. It passes each value through a {@link ValuePool}, and tracks the part
 * of the initial state that lies at the same path, which gives a missing set or map its order.
 * Values that {@link Marks} declare to be one object are restored as one.
 */
final class SnapshotParser extends JsonParserDelegate {
    private final ValuePool pool = new ValuePool();
    private final Marks marks;
    private final @Nullable UnusedComponents unused;
    private final Map<Integer, Object> byId = new HashMap<>();
    private @Nullable Object initial;

    /** Combines the parts of the current value that have been read. No user code computes it. */
    private int hash;

    /** Creates the parser. The delegate must read from the marks. */
    SnapshotParser(JsonParser in, Marks marks, @Nullable UnusedComponents unused) {
        super(in);
        this.unused = unused;
        this.marks = marks;
    }

    /** Returns the initial state's counterpart of a value. Call it before reading any part. */
    static @Nullable Object initial(JsonParser in) {
        return in instanceof SnapshotParser snapshot ? snapshot.initial : null;
    }

    Object read(Shape shape, @Nullable Object counterpart) throws IOException {
        initial = counterpart instanceof Optional<?> optional ? optional.orElse(null) : counterpart;
        int outer = hash;
        hash = 0;
        return complete(shape.readValue(this, Purpose.STATE), shape, outer);
    }

    /** Shares and hashes a value. It is a separate method to keep the recursion's frames small. */
    private Object complete(Object value, Shape shape, int outer) throws IOException {
        var unusedMark = takeMark(); // left over if this release declares another type here
        if (value instanceof Optional<?> optional && shape instanceof OptionalShape declared) {
            value = Optional.of(share(optional.orElseThrow(), declared.content()));
        } else {
            value = share(value, shape);
        }
        hash = Integer.rotateLeft((outer + hash + 1) * 0x9E3779B9, 15);
        return value;
    }

    /** Reads the current string as an array if it has a mark. Otherwise returns null. */
    byte @Nullable [] markedArray() throws IOException {
        Marks.Mark mark = takeMark();
        if (mark == null) {
            return null;
        }
        if (byId.get(mark.id()) instanceof byte[] earlier) {
            return earlier;
        }
        var content =
                new ByteArrayOutputStream(mark.length()) {
                    byte[] array() {
                        return count == buf.length ? buf : toByteArray();
                    }
                };
        readBinaryValue(Base64Variants.MIME_NO_LINEFEEDS, content);
        byte[] array = content.array();
        if (mark.id() > 0) {
            byId.put(mark.id(), array);
        }
        return array;
    }

    /** Returns the record that ends at the current token, or the earlier one with its mark. */
    Object shared(RecordShape shape, Object record) {
        if (unused != null) {
            unused.restored(shape, record);
        }
        Marks.Mark mark = takeMark();
        Object earlier = mark == null ? null : byId.putIfAbsent(mark.id(), record);
        return earlier != null && earlier.getClass() == record.getClass() ? earlier : record;
    }

    private Marks.@Nullable Mark takeMark() {
        return marks.isEmpty() ? null : marks.takeBefore(currentLocation().getByteOffset());
    }

    private Object share(Object value, Shape shape) throws IOException {
        if (value instanceof Enum<?> || value instanceof Boolean) {
            hash = value.hashCode();
            return value;
        }
        if (!currentToken().isScalarValue()) {
            hash += value.getClass().hashCode();
            return pool.composite(value, shape, hash);
        }
        if (ValuePool.hasExactEquals(value)) {
            hash = value.hashCode();
            return pool.scalar(value, shape, hash, getTextLength());
        }
        if (value instanceof byte[]) {
            return value;
        }
        String text = getText();
        hash = text.hashCode();
        return pool.parsed(value, shape, text);
    }
}
