package dev.lockstep.raft.runtime.options;

import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses and formats the values of options. Messages do not repeat the input, which could be a
 * misplaced secret.
 */
public final class OptionText {
    private static final Pattern QUANTITY = Pattern.compile("([+-]?\\d+(?:\\.\\d+)?)\\h*([a-z]*)");

    /** The lookbehind tries each run of spaces once, instead of once per space. */
    private static final Pattern OUTER_SPACE =
            Pattern.compile("^[\\h\\v]+|(?<![\\h\\v])[\\h\\v]++$");

    /** A long has 19 digits. Parsing a number takes quadratic time in its length. */
    private static final int MAX_NUMBER_CHARS = 100;

    private OptionText() {}

    /** Formats a duration in the largest unit that divides it. */
    static String ofDuration(Duration value) {
        return inLargestUnit(
                value.toNanos(),
                new String[] {"ns", "us", "ms", "s", "m", "h"},
                new int[] {1000, 1000, 1000, 60, 60});
    }

    /** Formats a size in the largest unit that divides it. */
    public static String ofBytes(long value) {
        return inLargestUnit(
                value, new String[] {"", "KiB", "MiB", "GiB"}, new int[] {1024, 1024, 1024});
    }

    private static String inLargestUnit(long value, String[] units, int[] factors) {
        if (value == 0) {
            return "0";
        }
        long number = value;
        int unit = 0;
        while (unit < factors.length && number % factors[unit] == 0) {
            number /= factors[unit++];
        }
        return number + units[unit];
    }

    public static boolean isAuto(Object value) {
        return text(value).equalsIgnoreCase("auto");
    }

    public static String strip(String text) {
        return OUTER_SPACE.matcher(text).replaceAll("");
    }

    public static String text(Object value) {
        String text = strip(value.toString());
        if (text.isEmpty()) {
            throw new IllegalArgumentException("the value is empty; give one or remove the key");
        }
        return text;
    }

    /** Refuses the empty path, which would mean the working directory. */
    public static Path path(String text) {
        if (text.isEmpty()) {
            throw new IllegalArgumentException(
                    "the path is empty; write . for the working directory");
        }
        return Path.of(text);
    }

    public static boolean bool(Object value) {
        return switch (text(value).toLowerCase(Locale.ROOT)) {
            case "true", "yes", "on", "1" -> true;
            case "false", "no", "off", "0" -> false;
            default -> throw new IllegalArgumentException("expected true or false");
        };
    }

    public static int integer(Object value) {
        String text = text(value);
        if (!text.matches("[+-]?\\d+")) {
            throw new IllegalArgumentException("expected an integer without unit or separators");
        }
        return (int) exact(number(text), Integer.MAX_VALUE, "");
    }

    public static Duration duration(Object value) {
        String expected = "expected a duration such as 500ms, 2s, 10m or PT2S";
        Matcher quantity = QUANTITY.matcher(text(value).toLowerCase(Locale.ROOT));
        if (!quantity.matches()) {
            try {
                return Duration.ofNanos(Duration.parse(text(value)).toNanos());
            } catch (DateTimeParseException e) {
                throw new IllegalArgumentException(expected, e);
            }
        }
        BigDecimal number = number(quantity.group(1));
        if (quantity.group(2).isEmpty() && number.signum() != 0) {
            throw new IllegalArgumentException("a number without a unit is ambiguous; " + expected);
        }
        Duration unit =
                switch (quantity.group(2)) {
                    case "", "ns" -> Duration.ofNanos(1);
                    case "us" -> Duration.ofNanos(1000);
                    case "ms", "millis", "millisecond", "milliseconds" -> Duration.ofMillis(1);
                    case "s", "sec", "second", "seconds" -> Duration.ofSeconds(1);
                    case "m", "min", "minute", "minutes" -> Duration.ofMinutes(1);
                    case "h", "hour", "hours" -> Duration.ofHours(1);
                    case "d", "day", "days" -> Duration.ofDays(1);
                    default -> throw new IllegalArgumentException(expected);
                };
        return Duration.ofNanos(scale(number, unit.toNanos(), Long.MAX_VALUE, " nanoseconds"));
    }

    public static int intBytes(Object value) {
        return (int) bytes(value, Integer.MAX_VALUE);
    }

    public static long longBytes(Object value) {
        return bytes(value, Long.MAX_VALUE);
    }

    private static long bytes(Object value, long max) {
        String expected = "expected a number of bytes, or a size such as 512KiB, 64MiB or 1GiB";
        Matcher quantity = QUANTITY.matcher(text(value).toLowerCase(Locale.ROOT));
        if (!quantity.matches()) {
            throw new IllegalArgumentException(expected);
        }
        int shift =
                switch (quantity.group(2)) {
                    case "", "b" -> 0;
                    case "ki", "kib" -> 10;
                    case "mi", "mib" -> 20;
                    case "gi", "gib" -> 30;
                    case "ti", "tib" -> 40;
                    case "k", "kb", "m", "mb", "g", "gb", "t", "tb" ->
                            throw new IllegalArgumentException(
                                    "the unit is ambiguous (powers of 1000 or 1024); " + expected);
                    default -> throw new IllegalArgumentException(expected);
                };
        return scale(number(quantity.group(1)), 1L << shift, max, " bytes");
    }

    private static BigDecimal number(String digits) {
        if (digits.length() > MAX_NUMBER_CHARS) {
            throw new IllegalArgumentException(
                    "the value is too large or too precise; use fewer digits");
        }
        return new BigDecimal(digits);
    }

    private static long scale(BigDecimal number, long factor, long max, String unit) {
        if (number.toPlainString().matches("[1-9]\\d{0,2}\\.\\d{3}")) {
            throw new IllegalArgumentException(
                    "the dot is ambiguous (decimal point or thousands separator); use an integer");
        }
        return exact(number.multiply(BigDecimal.valueOf(factor)), max, unit);
    }

    private static long exact(BigDecimal number, long max, String unit) {
        if (number.abs().compareTo(BigDecimal.valueOf(max)) > 0) {
            throw new IllegalArgumentException(
                    "the value is too large; the limit is " + max + unit);
        }
        if (number.stripTrailingZeros().scale() > 0) {
            throw new IllegalArgumentException("the value is not a whole number of" + unit);
        }
        return number.longValueExact();
    }

    /** Respells the Java names of options in a builder's message as the given keys spell them. */
    public static String withKeys(String message, List<String> keys) {
        String result = message;
        for (String key : keys) {
            String name = key.substring(key.lastIndexOf('.') + 1);
            String javaName =
                    Pattern.compile("-(.)")
                            .matcher(name)
                            .replaceAll(letter -> letter.group(1).toUpperCase(Locale.ROOT));
            result = result.replaceAll("(?<![^ (])" + javaName + "\\b", name);
        }
        return result;
    }
}
