package dev.lockstep.raft.benchmarks.replication.load;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The shape of a load.
 *
 * @param inFlight the limit on concurrent operations
 * @param bytes the size of a write, or 0 for reads
 * @param perSecond the rate of an open loop, or 0 for a closed loop
 */
public record Load(int inFlight, int bytes, int perSecond, Route route) {
    /** The size of a write where a measurement names none. */
    public static final int DEFAULT_BYTES = 256;

    static final int MAX_BYTES = 256 * 1_024;
    private static final int LARGE_BYTES = 4_096;
    private static final int OPEN_LOOP_IN_FLIGHT = 2_048;
    private static final Pattern CELL = Pattern.compile("([1-9]\\d{0,5})x(\\d{1,9})");

    /** Creates a load at the leader. */
    public Load(int inFlight, int bytes, int perSecond) {
        this(inFlight, bytes, perSecond, Route.LEADER);
    }

    /** Parses closed-loop writes, such as {@code 64x1024}. */
    public static Load parse(String text) {
        Matcher cell = CELL.matcher(text);
        int bytes = cell.matches() ? Integer.parseInt(cell.group(2)) : 0;
        if (bytes < Long.BYTES || bytes > MAX_BYTES) {
            throw new IllegalArgumentException(
                    "expected IN_FLIGHTxBYTES, such as 64x1024, with 8 to " + MAX_BYTES + " bytes");
        }
        return new Load(Integer.parseInt(cell.group(1)), bytes, 0);
    }

    public static Load writes(int inFlight) {
        return new Load(inFlight, DEFAULT_BYTES, 0);
    }

    public static Load reads(int inFlight) {
        return new Load(inFlight, 0, 0);
    }

    public static Load openLoop(int perSecond) {
        return new Load(OPEN_LOOP_IN_FLIGHT, DEFAULT_BYTES, perSecond);
    }

    public Load via(Route other) {
        return new Load(inFlight, bytes, perSecond, other);
    }

    public Load withInFlight(int limit) {
        return new Load(limit, bytes, perSecond, route);
    }

    public boolean isRead() {
        return bytes == 0;
    }

    public boolean isLarge() {
        return bytes > LARGE_BYTES;
    }

    public String label() {
        String intensity =
                perSecond > 0
                        ? String.format(Locale.ROOT, "%,d per second", perSecond)
                        : inFlight + " in flight";
        String size = bytes % 1_024 == 0 ? bytes / 1_024 + " KiB" : bytes + " B";
        return isRead() ? intensity : intensity + ", " + size;
    }
}
