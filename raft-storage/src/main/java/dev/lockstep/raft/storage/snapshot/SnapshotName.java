package dev.lockstep.raft.storage.snapshot;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.storage.io.FileNames;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Builds and parses snapshot file names: group key, term and index, 16 hex digits each. */
public final class SnapshotName {
    private static final Pattern PUBLISHED =
            Pattern.compile("snap-[0-9a-f]{16}-[0-9a-f]{16}-[0-9a-f]{16}\\.dat");
    private static final Pattern TEMPORARY =
            Pattern.compile("snap-[0-9a-f]{16}-(taken|fetched|progress)\\.tmp");
    private static final int KEY_AT = 5;
    private static final int TERM_AT = 22;
    private static final int INDEX_AT = 39;
    private static final int DIGITS = 16;

    private SnapshotName() {}

    public static String published(GroupId group, LogPosition position) {
        return prefix(group)
                + String.format(Locale.ROOT, "%016x-%016x.dat", position.term(), position.index());
    }

    /**
     * Returns the name of a diverged replica's state: that of a quarantined snapshot, which every
     * release moves with the volume and none loads. No snapshot has position 0, so even a file that
     * has lost the prefix is not loaded.
     */
    static String diverged(GroupId group) {
        return FileNames.QUARANTINE_PREFIX + published(group, new LogPosition(0, 0));
    }

    /** Returns the common prefix of a group's files. */
    public static String prefix(GroupId group) {
        return String.format(Locale.ROOT, "snap-%016x-", group.key());
    }

    /** Returns the temporary name of a locally taken snapshot. */
    public static String taken(GroupId group) {
        return prefix(group) + "taken.tmp";
    }

    /**
     * Returns the temporary name of a snapshot by reference, which may be written beside a full
     * one. It has the complement of the key, so that every release recognizes and deletes a
     * leftover.
     */
    static String takenByReference(GroupId group) {
        return String.format(Locale.ROOT, "snap-%016x-taken.tmp", ~group.key());
    }

    /** Returns the temporary name of a downloaded snapshot. */
    public static String fetched(GroupId group) {
        return prefix(group) + "fetched.tmp";
    }

    /** Returns the name of the {@code ProgressRecord} for a temporary file's group. */
    static String progress(String file) {
        return file.substring(0, TERM_AT) + "progress.tmp";
    }

    /** Returns the name of the download for a temporary file's group. */
    static String download(String file) {
        return file.substring(0, TERM_AT) + "fetched.tmp";
    }

    public static boolean isPublished(String file) {
        return PUBLISHED.matcher(file).matches();
    }

    /** Returns the group key in a published or temporary name. */
    public static long groupKey(String file) {
        return Long.parseUnsignedLong(file.substring(KEY_AT, KEY_AT + DIGITS), 16);
    }

    /** Returns whether this is the temporary name of a locally taken snapshot. */
    static boolean isTaken(String file) {
        return file.endsWith("-taken.tmp");
    }

    public static boolean isTemporary(String file) {
        return TEMPORARY.matcher(file).matches();
    }

    /** Returns the position in a name, or null if it is not a published snapshot of the group. */
    static @Nullable LogPosition position(GroupId group, String file) {
        if (!PUBLISHED.matcher(file).matches()) {
            return null;
        }
        long term = Long.parseUnsignedLong(file.substring(TERM_AT, TERM_AT + DIGITS), 16);
        long index = Long.parseUnsignedLong(file.substring(INDEX_AT, INDEX_AT + DIGITS), 16);
        if (term < 1 || index < 1) {
            return null;
        }
        LogPosition position = new LogPosition(term, index);
        return published(group, position).equals(file) ? position : null;
    }
}
