package dev.lockstep.raft.model;

import java.util.HexFormat;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * Makes untrusted text safe for a log or a terminal: it can neither start a line, nor send an
 * escape sequence, nor reverse the direction of writing.
 */
public final class LogText {
    /**
     * Bounds the causes and suppressed exceptions that are followed, since they may form a cycle.
     */
    private static final int MAX_THROWABLES = 64;

    /** Several lines of a terminal, and more than any message about a valid input. */
    private static final int MAX_MESSAGE_CHARS = 1000;

    private LogText() {}

    /**
     * Returns an object's text, without its middle if it has over 1,000 characters. A message that
     * quotes a huge input thus keeps its subject and its remedy.
     *
     * @since 0.11
     */
    public static String abbreviate(@Nullable Object value) {
        String text = String.valueOf(value);
        if (text.length() <= MAX_MESSAGE_CHARS) {
            return text;
        }
        int kept = MAX_MESSAGE_CHARS / 4;
        return text.substring(0, kept)
                + "... ("
                + (text.length() - 2 * kept)
                + " more characters) ..."
                + text.substring(text.length() - kept);
    }

    /**
     * Returns an object's text, with control, format and line separator characters written as
     * Unicode escapes. Escaping a result again does not change it.
     */
    public static String escape(@Nullable Object value) {
        String text = String.valueOf(value);
        if (isSafe(text)) {
            return text;
        }
        StringBuilder escaped = new StringBuilder();
        for (int codePoint : text.codePoints().toArray()) {
            if (isUnsafe(codePoint)) {
                for (char unit : Character.toChars(codePoint)) {
                    escaped.append("\\u").append(HexFormat.of().toHexDigits(unit));
                }
            } else {
                escaped.appendCodePoint(codePoint);
            }
        }
        return escaped.toString();
    }

    /**
     * Returns the exception itself if its messages, and those of its causes, need no escaping.
     * Otherwise returns a copy for logging, with the same stack traces and escaped messages.
     */
    public static Throwable escapeMessages(Throwable thrown) {
        return isSafe(thrown, new int[1]) ? thrown : copy(thrown, new int[1]);
    }

    /**
     * Returns an exception's message, unescaped. If it has none, returns its type and the reason of
     * its cause.
     */
    public static String reason(Throwable thrown) {
        StringJoiner text = new StringJoiner(": ");
        Throwable next = thrown;
        for (int depth = 0; next != null && depth < MAX_THROWABLES; depth++) {
            String message = next.getMessage();
            Throwable cause = next.getCause();
            if (message != null && !message.isBlank()) {
                // Netty appends the address to the message of a failed connect, even to a null one.
                if (cause != null && message.startsWith("null: ")) {
                    message = cause.getClass().getName() + message.substring("null".length());
                }
                return text.add(message).toString();
            }
            text.add(next.getClass().getName());
            next = cause;
        }
        return text.toString();
    }

    private static boolean isSafe(Throwable thrown, int[] visited) {
        if (++visited[0] > MAX_THROWABLES || !isSafe(thrown + " " + thrown.getMessage())) {
            return false;
        }
        for (Throwable suppressed : thrown.getSuppressed()) {
            if (!isSafe(suppressed, visited)) {
                return false;
            }
        }
        Throwable cause = thrown.getCause();
        return cause == null || isSafe(cause, visited);
    }

    private static Throwable copy(Throwable thrown, int[] visited) {
        Throwable cause = ++visited[0] < MAX_THROWABLES ? thrown.getCause() : null;
        Throwable copy = new Throwable(escape(thrown), cause == null ? null : copy(cause, visited));
        copy.setStackTrace(thrown.getStackTrace());
        for (Throwable suppressed : thrown.getSuppressed()) {
            if (visited[0] < MAX_THROWABLES) {
                copy.addSuppressed(copy(suppressed, visited));
            }
        }
        return copy;
    }

    private static boolean isSafe(String text) {
        return text.codePoints().noneMatch(LogText::isUnsafe);
    }

    private static boolean isUnsafe(int codePoint) {
        int type = Character.getType(codePoint);
        return type == Character.CONTROL
                || type == Character.FORMAT
                || type == Character.LINE_SEPARATOR
                || type == Character.PARAGRAPH_SEPARATOR;
    }
}
