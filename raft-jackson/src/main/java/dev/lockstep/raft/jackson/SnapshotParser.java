package dev.lockstep.raft.jackson;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The parser of one restore. It passes each value through a {@link ValuePool}, and tracks the part
 * of the initial state that lies at the same path, which gives a missing set or map its order.
 */
final class SnapshotParser extends JsonParserDelegate {
    private final ValuePool pool = new ValuePool();
    private @Nullable Object initial;

    /** Combines the parts of the current value that have been read. No user code computes it. */
    private int hash;

    SnapshotParser(JsonParser in) {
        super(in);
    }

    /** Returns the initial state's counterpart of a value. Call it before reading any part. */
    static @Nullable Object initial(JsonParser in) {
        return in instanceof SnapshotParser snapshot ? snapshot.initial : null;
    }

    Object read(Shape shape, @Nullable Object counterpart) throws IOException {
        initial = counterpart instanceof Optional<?> optional ? optional.orElse(null) : counterpart;
        int outer = hash;
        hash = 0;
        Object value = shape.readValue(this, Purpose.STATE);
        if (value instanceof Optional<?> optional && shape instanceof OptionalShape declared) {
            value = Optional.of(share(optional.orElseThrow(), declared.content()));
        } else {
            value = share(value, shape);
        }
        hash = Integer.rotateLeft((outer + hash + 1) * 0x9E3779B9, 15);
        return value;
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
