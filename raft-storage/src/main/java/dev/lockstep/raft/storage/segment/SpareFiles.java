package dev.lockstep.raft.storage.segment;

import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.storage.Disk;
import dev.lockstep.raft.storage.format.Blocks;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Locale;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Keeps the files of freed segments for recycling, which is cheaper than zero-filling new ones.
 * Called by the log writer thread.
 *
 * <p>A segment is renamed durably before its contents change. A crash therefore leaves either the
 * unchanged segment or a spare file, whose contents are ignored. In its next use the old blocks
 * have another generation and read as blank.
 */
public final class SpareFiles {
    private static final Logger LOG = Loggers.of(SpareFiles.class);

    /** Further freed segments are deleted. */
    static final int MAX_COUNT = 4;

    /** Smaller files are deleted at once. */
    static final int MIN_DEFERRED_BYTES = 4 << 20;

    private static final Pattern NAME = Pattern.compile("wal-[0-9a-f]{16}\\.spare");

    private final Disk disk;
    private final long bytes;
    private final ArrayDeque<String> names = new ArrayDeque<>();

    /**
     * @param blocks the regular segment size; files of other sizes are not kept
     */
    public SpareFiles(Disk disk, int blocks) {
        this.disk = disk;
        this.bytes = (long) blocks * Blocks.BYTES;
    }

    /** Returns a unique name, from the segment that the file last held. */
    static String name(long sequence) {
        return String.format(Locale.ROOT, "wal-%016x.spare", sequence);
    }

    /** Adopts the spare files of an earlier process, skipping any that cannot be opened. */
    public void recover() throws IOException {
        for (String name : disk.list()) {
            if (NAME.matcher(name).matches()) {
                boolean keep;
                try {
                    keep = names.size() < MAX_COUNT && size(name) == bytes;
                } catch (IOException e) {
                    LOG.warn(
                            "Ignoring spare file {} in {}, which cannot be opened and holds "
                                    + "no needed data",
                            name,
                            disk,
                            e);
                    continue;
                }
                if (keep) {
                    names.add(name);
                } else {
                    disk.delete(name);
                }
            }
        }
    }

    BackgroundDeleter deleterOn(Executor executor) {
        return new BackgroundDeleter(disk, executor);
    }

    int size() {
        return names.size();
    }

    /**
     * Renames the segment to a spare file or deletes it, durably.
     *
     * @param mayKeep whether the log's limit allows for another spare file
     */
    void free(Segment segment, boolean mayKeep, BackgroundDeleter deleter) throws IOException {
        String spare = name(segment.sequence());
        boolean keep = mayKeep && names.size() < MAX_COUNT && segment.fileBytes() == bytes;
        boolean deferred = mayKeep && segment.fileBytes() >= MIN_DEFERRED_BYTES;
        if (keep || deferred) {
            disk.rename(segment.name(), spare);
        } else {
            disk.delete(segment.name());
        }
        disk.syncDirectory();
        if (keep) {
            names.add(spare);
        } else if (deferred) {
            deleter.delete(spare);
        }
    }

    /** Removes and returns a spare file's name, or null if there is none. */
    @Nullable String take() {
        return names.poll();
    }

    /** Puts back a file that was taken but not used. */
    void giveBack(String name) {
        names.addFirst(name);
    }

    private long size(String name) throws IOException {
        try (Disk.File file = disk.open(name)) {
            return file.size();
        }
    }
}
