package dev.lockstep.raft.testkit.diagnosis;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/** Formats commands, results and states for failure messages. */
public final class Values {
    private static final int SHOWN_CHARS = 120;
    private static final int CONTEXT_CHARS = 40;

    private Values() {}

    /** Formats a payload as quoted text if it is text, and otherwise in hexadecimal. */
    public static String show(@Nullable Object value) {
        return excerpt(value, isBinary(value), 0);
    }

    public static String command(Command command) {
        return "command " + show(command.payload()) + " at index " + command.position().index();
    }

    /** Returns indented lines that show two values around their first difference. */
    public static String difference(
            String oneName, @Nullable Object one, String otherName, @Nullable Object other) {
        boolean hex = isBinary(one) || isBinary(other);
        int at = Arrays.mismatch(text(one, hex).toCharArray(), text(other, hex).toCharArray());
        String line = "\n  %-" + (Math.max(oneName.length(), otherName.length()) + 1) + "s %s";
        return String.format(line, oneName + ":", excerpt(one, hex, at))
                + String.format(line, otherName + ":", excerpt(other, hex, at))
                + (at < 0
                        ? "\n  the values print alike but are not equal"
                        : "\n  first difference at "
                                + (hex ? "byte " + at / 2 : "character " + at));
    }

    static byte[] bytes(@Nullable Object value) {
        return (value instanceof Payload payload ? payload : Payload.of(text(value, false)))
                .toByteArray();
    }

    /** Returns whether two values consist of the same bytes in any order. */
    static boolean isPermutation(@Nullable Object one, @Nullable Object other) {
        byte[] first = bytes(one);
        byte[] second = bytes(other);
        Arrays.sort(first);
        Arrays.sort(second);
        return Arrays.equals(first, second);
    }

    /** Returns whether a value is a payload that is not printable UTF-8 text. */
    public static boolean isBinary(@Nullable Object value) {
        if (!(value instanceof Payload payload)) {
            return false;
        }
        String text = payload.asString();
        return !Payload.of(text).equals(payload)
                || text.chars().anyMatch(c -> Character.isISOControl(c) && "\n\r\t".indexOf(c) < 0);
    }

    static String text(@Nullable Object value, boolean hex) {
        if (value instanceof Payload payload) {
            return hex ? HexFormat.of().formatHex(payload.toByteArray()) : payload.asString();
        }
        String bracketed = Arrays.deepToString(new @Nullable Object[] {value});
        return bracketed.substring(1, bracketed.length() - 1);
    }

    private static String excerpt(@Nullable Object value, boolean hex, int around) {
        String text = text(value, hex);
        // An even offset keeps the two digits of a byte together.
        int from = around < SHOWN_CHARS - CONTEXT_CHARS ? 0 : (around - CONTEXT_CHARS) & ~1;
        int to = Math.min(text.length(), from + SHOWN_CHARS);
        String shown =
                (from > 0 ? "..." : "")
                        + text.substring(from, to).replace("\n", "\\n").replace("\r", "\\r")
                        + (to < text.length() ? "..." : "");
        if (!(value instanceof Payload payload)) {
            return shown;
        }
        if (!hex) {
            return "\"" + shown + "\"";
        }
        return "0x"
                + shown
                + (payload.size() == Long.BYTES
                        ? " (the long " + payload.asLong() + ")"
                        : " (" + payload.size() + " bytes)");
    }
}
