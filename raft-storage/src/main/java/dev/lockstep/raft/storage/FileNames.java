package dev.lockstep.raft.storage;

import java.util.Locale;
import java.util.regex.Pattern;

/** The names of the identity file, segments and quarantined files. */
final class FileNames {
    static final String IDENTITY = "identity";

    /** Marks files that are corrupt or hold data of a replica that was reset. */
    static final String QUARANTINE_PREFIX = "damaged-";

    private static final Pattern SEGMENT = Pattern.compile("wal-[0-9a-f]{16}\\.log");
    private static final int DIGITS_AT = 4;
    private static final int DIGITS_UNTIL = 20;

    private FileNames() {}

    static String segment(long sequence) {
        return String.format(Locale.ROOT, "wal-%016x.log", sequence);
    }

    static boolean isSegment(String file) {
        return SEGMENT.matcher(file).matches();
    }

    static long sequenceOf(String name) {
        return Long.parseUnsignedLong(name.substring(DIGITS_AT, DIGITS_UNTIL), 16);
    }
}
