package dev.lockstep.raft.admin.v1;

import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Parses the parameters of requests, and refuses invalid ones with status 400. */
final class Parameters {
    private static final int DEFAULT_LIMIT = 100;
    private static final int MAX_LIMIT = 1000;

    private Parameters() {}

    static <T> T required(String field, @Nullable T value) {
        if (value == null) {
            throw ApiException.badRequest(field + " is missing");
        }
        return value;
    }

    static int number(String name, @Nullable Object given, int absent, int min, int max) {
        if (given == null) {
            return absent;
        }
        String text = given.toString();
        long value = text.matches("[0-9]{1,10}") ? Long.parseLong(text) : -1;
        if (value < min || value > max) {
            throw ApiException.badRequest(
                    name + " must be a number from " + min + " to " + max + ": " + text);
        }
        return (int) value;
    }

    /** Returns the prefix of a deletion, which is empty for all, or null if it has neither. */
    static @Nullable String deletedPrefix(@Nullable String prefix, @Nullable Boolean all) {
        if (Objects.equals(all, true)) {
            if (prefix != null) {
                throw ApiException.badRequest("give either a prefix or all");
            }
            return "";
        }
        if ("".equals(prefix)) {
            throw ApiException.badRequest(
                    "the prefix is empty, so nothing was deleted; to delete everything, send"
                            + " \"all\": true, or use --all of lockstep 0.11 or later");
        }
        return prefix;
    }

    /** Parses the size of a page. */
    static int limit(@Nullable Object given) {
        return number("limit", given, DEFAULT_LIMIT, 1, MAX_LIMIT);
    }

    /** Parses a lease ID or a revision. */
    static long decimal(String name, String text) {
        // Nineteen digits always fit in 64 bits, and are negative if they do not fit in 63.
        long value = text.matches("[0-9]{1,19}") ? Long.parseUnsignedLong(text) : -1;
        if (value < 0) {
            throw ApiException.badRequest(name + " must be a decimal number below 2^63: " + text);
        }
        return value;
    }

    /** Encodes a position in a list. A name need not be valid Unicode, so UTF-8 could alter it. */
    static String cursor(String position) {
        ByteBuffer bytes = ByteBuffer.allocate(2 * position.length());
        bytes.asCharBuffer().put(position);
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.array());
    }

    /** Decodes a {@link #cursor}. Without one, the position is the empty string. */
    static String position(@Nullable String cursor) {
        try {
            return cursor == null
                    ? ""
                    : ByteBuffer.wrap(Base64.getUrlDecoder().decode(cursor))
                            .asCharBuffer()
                            .toString();
        } catch (IllegalArgumentException e) {
            throw badCursor();
        }
    }

    static ApiException badCursor() {
        return ApiException.badRequest("after must be the 'next' of the previous page");
    }
}
