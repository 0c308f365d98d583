package dev.lockstep.raft.testkit.diagnosis;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;

/** Lets the real clocks advance, and recognizes their readings in a state machine's output. */
final class Clocks {
    private static final long TOLERANCE_SECONDS = 60;
    private static final long NANOS_PER_SECOND = 1_000_000_000;
    private static final Pattern NUMBER = Pattern.compile("\\d{10,18}");
    private static final Pattern TIME_OF_DAY = Pattern.compile("\\d\\d:\\d\\d:\\d\\d(\\.\\d+)?");

    private Clocks() {}

    static void awaitTick() {
        awaitNext(1);
    }

    static void awaitNextSecond() {
        awaitNext(1_000);
    }

    private static void awaitNext(long unitMillis) {
        long start = System.currentTimeMillis() / unitMillis;
        while (System.currentTimeMillis() / unitMillis == start) {
            LockSupport.parkNanos(1_000_000);
        }
    }

    /** Returns whether both values hold a clock reading where they first differ. */
    static boolean explain(Difference difference) {
        byte[] one = Values.bytes(difference.expected());
        byte[] other = Values.bytes(difference.actual());
        int at = Arrays.mismatch(one, other);
        return hasReading(one, at) && hasReading(other, at);
    }

    private static boolean hasReading(byte[] bytes, int at) {
        for (int from = Math.max(0, at - Long.BYTES + 1);
                from <= Math.min(at, bytes.length - Long.BYTES);
                from++) {
            if (isNow(ByteBuffer.wrap(bytes).getLong(from))) {
                return true;
            }
        }
        String text = new String(bytes, StandardCharsets.ISO_8859_1);
        return matchesAt(NUMBER, text, at).stream()
                        .anyMatch(number -> isNow(Long.parseLong(number)))
                || !matchesAt(TIME_OF_DAY, text, at).isEmpty();
    }

    private static List<String> matchesAt(Pattern pattern, String text, int at) {
        return pattern.matcher(text)
                .results()
                .filter(match -> match.start() <= at && at < match.end())
                .map(match -> match.group())
                .toList();
    }

    private static boolean isNow(long value) {
        long epochSeconds = System.currentTimeMillis() / 1_000;
        return isNear(value, epochSeconds)
                || isNear(value / 1_000, epochSeconds)
                || (value > NANOS_PER_SECOND
                        && isNear(value / NANOS_PER_SECOND, System.nanoTime() / NANOS_PER_SECOND));
    }

    private static boolean isNear(long seconds, long now) {
        return seconds <= now && seconds >= now - TOLERANCE_SECONDS;
    }
}
