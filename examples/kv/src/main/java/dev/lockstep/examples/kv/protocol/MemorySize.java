package dev.lockstep.examples.kv.protocol;

import dev.lockstep.examples.kv.store.MemoryLimit;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses a memory limit in Redis's notation, where 1k is 1,000 bytes and 1kb is 1,024. */
public final class MemorySize {
    private static final Pattern SIZE = Pattern.compile("(\\d{1,18})(?:([kmg])(i?b)?|b?)");

    private MemorySize() {}

    /** Returns the bytes, {@link MemoryLimit#AUTO} for "auto", or empty if the text is invalid. */
    public static OptionalLong parse(String text) {
        if (text.equalsIgnoreCase("auto")) {
            return OptionalLong.of(MemoryLimit.AUTO);
        }
        Matcher size = SIZE.matcher(text.toLowerCase(Locale.ROOT));
        if (!size.matches()) {
            return OptionalLong.empty();
        }
        int power = size.group(2) == null ? 0 : "kmg".indexOf(size.group(2)) + 1;
        long unit = (long) Math.pow(size.group(3) == null ? 1000 : 1024, power);
        long count = Long.parseLong(size.group(1));
        return count > Long.MAX_VALUE / unit ? OptionalLong.empty() : OptionalLong.of(count * unit);
    }
}
