package dev.lockstep.raft.runtime.logging;

import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** Formats the values in the log and in findings. */
public final class Phrases {
    private Phrases() {}

    public static String duration(double millis) {
        if (millis < 10) {
            return String.format(Locale.ROOT, "%.1f ms", millis);
        } else if (millis < 10_000) {
            return Math.round(millis) + " ms";
        }
        Duration whole = Duration.ofMillis((long) millis);
        if (whole.toMinutes() < 2) {
            return whole.toSeconds() + " s";
        } else if (whole.toHours() < 2) {
            return whole.toMinutes() + " min";
        }
        return whole.toDays() < 2 ? whole.toHours() + " h" : whole.toDays() + " days";
    }

    public static String size(long bytes) {
        return bytes < 1L << 30
                ? (bytes >> 20) + " MiB"
                : String.format(Locale.ROOT, "%.1f GiB", bytes / (double) (1L << 30));
    }

    /** Lists the first few items, because there may be thousands. */
    public static String some(List<String> items) {
        return items.size() <= 3
                ? String.join(", ", items)
                : String.join(", ", items.subList(0, 3)) + " and " + (items.size() - 3) + " more";
    }

    /** Returns, for example, "group a" or "groups a, b, c and 7 more". */
    public static String groups(List<String> names) {
        return (names.size() == 1 ? "group " : "groups ") + some(names);
    }
}
