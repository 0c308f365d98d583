package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.model.Payload;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Shows stored rows in messages: decoded if a declared table can do that, and else as bytes. */
final class RowText {
    private static final int MAX_CHARS = 200;

    private RowText() {}

    /** Names a row, such as {@code users[ada]}. */
    static String path(DeclaredTables tables, byte[] key) {
        int slash = 0;
        while (slash < key.length && key[slash] != '/') {
            slash++;
        }
        if (slash == 0 || slash == key.length) {
            return "RAW[" + bytes(key, 0) + "]";
        }
        String name = tables.nameOf(key);
        String decoded = decode(tables, key, table -> table.decodeKey(key));
        return (name != null ? name : bytes(Arrays.copyOf(key, slash), 0))
                + "["
                + (decoded != null ? cut(decoded, 0) : bytes(key, slash + 1))
                + "]";
    }

    /** Describes a value, so that it differs from the description of the other one. */
    static String value(
            DeclaredTables tables, byte[] key, byte @Nullable [] value, byte @Nullable [] other) {
        if (value == null) {
            return "no row";
        }
        String text = decode(tables, key, table -> table.decodeValue(value));
        String otherText =
                other == null ? null : decode(tables, key, table -> table.decodeValue(other));
        if (text == null || text.equals(otherText)) {
            return around(value, other == null ? 0 : Arrays.mismatch(value, other));
        }
        int at =
                otherText == null
                        ? 0
                        : Arrays.mismatch(text.toCharArray(), otherText.toCharArray());
        return cut(text, startFor(at));
    }

    /** Returns null unless the decoded object has a text of its own. */
    private static @Nullable String decode(
            DeclaredTables tables, byte[] key, Function<Table<?, ?>, @Nullable Object> part) {
        String name = tables.nameOf(key);
        for (Table<?, ?> table : name == null ? List.<Table<?, ?>>of() : tables.named(name)) {
            try {
                Object decoded = part.apply(table);
                if (decoded != null && !(decoded instanceof Payload) && hasText(decoded)) {
                    return decoded.toString();
                }
            } catch (VirtualMachineError e) {
                throw e;
            } catch (Throwable ignored) {
                // Another table of this name may decode it.
            }
        }
        return null;
    }

    private static boolean hasText(Object value) throws NoSuchMethodException {
        return value.getClass().getMethod("toString").getDeclaringClass() != Object.class;
    }

    private static int startFor(int difference) {
        return difference < MAX_CHARS / 2 ? 0 : difference - MAX_CHARS / 4;
    }

    private static String cut(String text, int from) {
        int to = Math.min(text.length(), from + MAX_CHARS);
        return (from > 0 ? "..." : "")
                + text.substring(from, to)
                + (to < text.length() ? "..." : "");
    }

    private static String around(byte[] value, int difference) {
        int from = startFor(difference);
        return (from > 0 ? "..." : "") + bytes(value, from) + " (" + value.length + " bytes)";
    }

    private static String bytes(byte[] bytes, int from) {
        int to = Math.min(bytes.length, from + MAX_CHARS);
        StringBuilder text = new StringBuilder();
        for (int i = from; i < to; i++) {
            if (bytes[i] >= ' ' && bytes[i] <= '~' && bytes[i] != '\\') {
                text.append((char) bytes[i]);
            } else {
                text.append("\\x%02x".formatted(bytes[i]));
            }
        }
        return text + (to < bytes.length ? "..." : "");
    }
}
