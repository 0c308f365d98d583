package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.spi.RejectedValueException;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A row that no table of its name decodes.
 *
 * @param inKey whether only the key fails
 */
record RowFailure(Row<byte[], byte[]> row, boolean inKey, Throwable cause) {
    /** Returns null if one of the tables decodes the row. */
    static @Nullable RowFailure of(List<Table<?, ?>> tables, Row<byte[], byte[]> row) {
        RowFailure failure = null;
        for (Table<?, ?> table : tables) {
            boolean inKey = false;
            try {
                table.decodeValue(row.value());
                inKey = true;
                table.decodeKey(row.key());
                return null;
            } catch (OutOfMemoryError e) {
                throw e;
            } catch (Throwable e) { // such as Kotlin's NotImplementedError
                failure = failure == null || inKey ? new RowFailure(row, inKey, e) : failure;
            }
        }
        return failure;
    }

    /** Returns whether the codec may be one that only encodes. A lookup never decodes a key. */
    boolean mayBeOneWay() {
        return (inKey && !(cause instanceof KeyCodec.UnreadableKeyException))
                || cause instanceof UnsupportedOperationException;
    }

    /** Returns whether the row has the codec's format, so that no change of format explains it. */
    boolean isRejectedValue() {
        Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        for (Throwable each = cause; each != null && seen.add(each); each = each.getCause()) {
            if (each instanceof RejectedValueException) {
                return true;
            }
        }
        return false;
    }

    String describe(DeclaredTables tables) {
        return "the "
                + (inKey ? "key" : "value")
                + " of the row "
                + RowText.path(tables, row.key())
                + " cannot be decoded: "
                + cause;
    }
}
