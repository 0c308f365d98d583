package dev.lockstep.raft.storage.io;

import java.util.Locale;
import java.util.regex.Pattern;

/** The names of the identity file, segments and quarantined files. */
public final class FileNames {
    public static final String IDENTITY = "identity";

    /** The identity of a directory that the storage tool has replaced with another. */
    public static final String RETIRED_IDENTITY = "identity.retired";

    /** Marks files that are corrupt or hold data of a replica that was reset. */
    public static final String QUARANTINE_PREFIX = "damaged-";

    private static final Pattern SEGMENT = Pattern.compile("wal-[0-9a-f]{16}\\.log");
    private static final int DIGITS_AT = 4;
    private static final int DIGITS_UNTIL = 20;

    private FileNames() {}

    public static String segment(long sequence) {
        return String.format(Locale.ROOT, "wal-%016x.log", sequence);
    }

    public static boolean isSegment(String file) {
        return SEGMENT.matcher(file).matches();
    }

    public static long sequenceOf(String name) {
        return Long.parseUnsignedLong(name.substring(DIGITS_AT, DIGITS_UNTIL), 16);
    }
}
