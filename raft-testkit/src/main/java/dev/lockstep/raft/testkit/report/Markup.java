package dev.lockstep.raft.testkit.report;

import java.math.BigDecimal;
import java.math.MathContext;
import java.time.Duration;
import java.util.Locale;

/** Builds HTML and SVG from constant templates. Every inserted value is escaped. */
final class Markup {
    private static final long SECOND = 1_000_000_000;

    private final StringBuilder out = new StringBuilder();

    /**
     * Appends a template, replacing each {@code {}} with the next value. A {@code double} is a
     * coordinate and is rounded to one decimal place.
     */
    Markup add(String template, Object... values) {
        int from = 0;
        for (Object value : values) {
            int at = template.indexOf("{}", from);
            out.append(template, from, at);
            if (value instanceof Double coordinate) {
                out.append(Math.round(coordinate * 10) / 10.0);
            } else {
                value.toString().codePoints().forEach(this::escape);
            }
            from = at + 2;
        }
        out.append(template, from, template.length());
        return this;
    }

    private void escape(int codePoint) {
        switch (codePoint) {
            case '&', '<', '>', '"', '\'' -> out.append("&#").append(codePoint).append(';');
            case '\n', '\t' -> out.appendCodePoint(codePoint);
            default -> appendVisibly(out, codePoint);
        }
    }

    /** Spells out characters that are invisible, break or reorder a line, or have no UTF-8 form. */
    static void appendVisibly(StringBuilder text, int codePoint) {
        switch (Character.getType(codePoint)) {
            case Character.CONTROL,
                    Character.FORMAT,
                    Character.SURROGATE,
                    Character.LINE_SEPARATOR,
                    Character.PARAGRAPH_SEPARATOR ->
                    text.append(String.format("\\u%04x", codePoint));
            default -> text.appendCodePoint(codePoint);
        }
    }

    /** Shortens text by removing its middle, because long values often differ only at the end. */
    static String abbreviate(String text, int limit) {
        if (text.codePointCount(0, text.length()) <= limit) {
            return text;
        }
        return text.substring(0, text.offsetByCodePoints(0, limit / 2))
                + "…"
                + text.substring(text.offsetByCodePoints(text.length(), -(limit - 1) / 2));
    }

    static String count(long value) {
        return String.format(Locale.ROOT, "%,d", value);
    }

    /** Formats a length of time with three significant digits, or NaN as a dash. */
    static String duration(double nanos) {
        if (Double.isNaN(nanos)) {
            return "–";
        }
        if (nanos >= 120e9) {
            return significant(nanos / 60e9) + " min";
        }
        if (nanos >= 1e9) {
            return significant(nanos / 1e9) + " s";
        }
        return nanos >= 1e6 ? significant(nanos / 1e6) + " ms" : significant(nanos / 1e3) + " µs";
    }

    static String duration(Duration length) {
        return duration((double) length.toNanos());
    }

    private static String significant(double value) {
        return new BigDecimal(value, new MathContext(3)).stripTrailingZeros().toPlainString();
    }

    /** Formats a time in the run as minutes and seconds, such as {@code 12:03.250}. */
    static String instant(long nanos, int decimals) {
        long time = Math.abs(nanos);
        String text =
                String.format(
                        Locale.ROOT,
                        "%s%d:%02d.%09d",
                        nanos < 0 ? "-" : "",
                        time / SECOND / 60,
                        time / SECOND % 60,
                        time % SECOND);
        return text.substring(0, text.length() - (decimals == 0 ? 10 : 9 - decimals));
    }

    @Override
    public String toString() {
        return out.toString();
    }
}
