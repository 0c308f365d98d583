package dev.lockstep.raft.jackson;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import dev.lockstep.raft.model.Payload;
import java.io.IOException;

/**
 * Recognizes documents whose numbers exceed the limits for requests only after the decimal point. A
 * balance that earns interest and is never rounded gets there within a year. Any thread must be
 * able to decode it, although a host refuses it in a request.
 *
 * <p>The answer depends on the bytes alone. If it also depended on time, such as on a running
 * restore, replicas whose {@code apply} decodes in a thread pool could diverge.
 */
final class LongFractions {
    /** On JDK 17, parsing and rounding this many digits takes 0.3 s, and ten times as many 26 s. */
    private static final int MAX_DIGITS = 100_000;

    /**
     * That time is quadratic. Every number of a document counts as long as the longest, because a
     * sum or a comparison extends it to that length.
     */
    private static final long MAX_COST = (long) MAX_DIGITS * MAX_DIGITS;

    private static final JsonFactory FACTORY =
            JsonFormat.factory(
                    JsonFormat.MAX_REQUEST_DEPTH,
                    JsonFormat.MAX_REQUEST_DIGITS + MAX_DIGITS,
                    MAX_DIGITS);

    private LongFractions() {}

    /** Returns whether a document is JSON whose numbers are cheap to use. Converts none of them. */
    static boolean isAffordable(Payload document) {
        long numbers = 0;
        long longest = 0;
        try (JsonParser in = FACTORY.createParser(document.toByteArray())) {
            while (in.nextToken() != null) {
                if (in.currentToken().isNumeric()) {
                    Digits digits = Digits.of(in.getText());
                    if (digits.beforePoint() > JsonFormat.MAX_REQUEST_DIGITS) {
                        return false;
                    }
                    numbers++;
                    longest = Math.max(longest, digits.afterPoint());
                }
            }
            return numbers == 0 || longest * longest <= MAX_COST / numbers;
        } catch (IOException | NumberFormatException malformed) {
            return false;
        }
    }

    /** The length of a number if it were written without an exponent. */
    private record Digits(long beforePoint, long afterPoint) {
        static Digits of(String number) {
            String[] parts = number.substring(number.startsWith("-") ? 1 : 0).split("[eE]", 2);
            long exponent = parts.length == 1 ? 0 : Integer.parseInt(parts[1]);
            String[] sides = parts[0].split("\\.", 2);
            int fraction = sides.length == 1 ? 0 : sides[1].length();
            return new Digits(sides[0].length() + exponent, fraction - exponent);
        }
    }
}
