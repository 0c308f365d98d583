package dev.lockstep.raft.rocksdb;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.ToLongFunction;
import org.rocksdb.LevelMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;
import org.rocksdb.TableProperties;

/**
 * The table files of a database's rows at one moment, by level. Sizes are before compression,
 * except those on disk.
 */
record StoredFiles(List<List<File>> levels) {
    /** The sequence number and type that follow each key in a file. */
    private static final int KEY_TRAILER_BYTES = 8;

    /** A file costs a descriptor. At this weight, 22 of them pay for the rewrite of a full one. */
    private static final long STRANDED_FILE_BYTES = 1 << 20;

    record File(
            String name, KeyRange keys, long entries, long deletions, long bytes, long diskBytes) {
        boolean overlaps(KeyRange range) {
            return !keys.intersect(range).isEmpty();
        }

        boolean deletesIn(KeyRange range) {
            return deletions > 0 && overlaps(range);
        }
    }

    /** Reads the counts from each file, because an open loads those of only a few. */
    static StoredFiles of(RocksDB db) throws RocksDBException {
        Map<String, TableProperties> byName = new HashMap<>();
        List<LevelMetaData> listed = db.getColumnFamilyMetaData().levels();
        db.getPropertiesOfAllTables().forEach((path, counts) -> byName.put(nameOf(path), counts));
        List<List<File>> levels = new ArrayList<>();
        for (LevelMetaData level : listed) {
            List<File> files = new ArrayList<>();
            for (SstFileMetaData file : level.files()) {
                TableProperties counts = byName.get(nameOf(file.fileName()));
                if (counts == null) {
                    return of(db); // a compaction has just ended
                }
                files.add(describe(file, counts));
            }
            levels.add(files);
        }
        return new StoredFiles(levels);
    }

    private static String nameOf(String path) {
        return path.substring(path.lastIndexOf('/') + 1);
    }

    private static File describe(SstFileMetaData file, TableProperties counts) {
        long entries = counts.getNumEntries();
        return new File(
                file.fileName(),
                new KeyRange(file.smallestKey(), KeyRange.successor(file.largestKey())),
                entries,
                counts.getNumDeletions(),
                counts.getRawKeySize() - KEY_TRAILER_BYTES * entries + counts.getRawValueSize(),
                file.size());
    }

    long deletions() {
        return sum(File::deletions);
    }

    /** Assumes that each deletion hides an average row, for a store of 0.7 or earlier. */
    DeletedBytes guessDeleted() {
        long rows = sum(File::entries) - deletions();
        return new DeletedBytes(deletions(), sum(File::bytes) / Math.max(1, rows) * deletions());
    }

    private long sum(ToLongFunction<File> figure) {
        return levels.stream().flatMap(List::stream).mapToLong(figure).sum();
    }

    /**
     * Returns the waste of the files below level 0 in which most entries are deletions. A file that
     * overlaps no other moves down unchanged, as those of a drained queue do, and stays for good.
     */
    long strandedBytes(KeyRange range) {
        return levels.stream()
                .skip(1)
                .flatMap(List::stream)
                .filter(file -> 2 * file.deletions() > file.entries() && file.overlaps(range))
                .mapToLong(file -> Math.max(file.bytes(), STRANDED_FILE_BYTES))
                .sum();
    }

    /** Returns the parts of a range that have deletions, and that share no file to compact. */
    List<KeyRange> partsToCompact(KeyRange range) {
        return split(range, KeyRange::touches);
    }

    /**
     * Returns those parts, joined unless another file starts between them. The compaction of each
     * range flushes the write buffer if they overlap, and then rewrites the top level once more.
     */
    List<KeyRange> joinedPartsToCompact(KeyRange range) {
        return split(range, (part, next) -> !hasFileStartingBetween(part, next));
    }

    private boolean hasFileStartingBetween(KeyRange part, KeyRange next) {
        KeyRange gap = new KeyRange(Objects.requireNonNull(part.to()), next.from());
        return sum(file -> gap.contains(file.keys().from()) ? 1 : 0) > 0;
    }

    private List<KeyRange> split(KeyRange range, BiPredicate<KeyRange, KeyRange> joins) {
        List<File> input = toCompact(range);
        input.removeIf(file -> !file.overlaps(range));
        input.sort(Comparator.comparing(file -> file.keys().from(), Arrays::compareUnsigned));
        List<KeyRange> parts = new ArrayList<>();
        for (File file : input) {
            KeyRange next = file.keys().intersect(range);
            int last = parts.size() - 1;
            parts.add(
                    last >= 0 && joins.test(parts.get(last), next)
                            ? parts.remove(last).span(next)
                            : next);
        }
        return parts;
    }

    /** Returns one key, if any, whose compaction takes a range's deletions out of level 0. */
    List<KeyRange> keyInLevelZero(KeyRange range) {
        return levels.get(0).stream()
                .filter(file -> file.deletesIn(range))
                .map(file -> file.keys().intersect(range).from())
                .map(key -> new KeyRange(key, KeyRange.successor(key)))
                .limit(1)
                .toList();
    }

    long bytesToCompact(KeyRange range) {
        return toCompact(range).stream().mapToLong(File::bytes).sum();
    }

    long diskBytesToCompact(KeyRange range) {
        return toCompact(range).stream().mapToLong(File::diskBytes).sum();
    }

    /**
     * Returns whether a checkpoint links a file to compact, so that its space would not return yet.
     * Other links, such as those of an imported database, may stay for good.
     */
    boolean isLinked(KeyRange range, Path database) {
        String[] checkpoints = database.resolveSibling(StoreDirectory.CHECKPOINTS).toFile().list();
        return checkpoints != null
                && checkpoints.length > 0
                && toCompact(range).stream().anyMatch(file -> links(database, file) > 1);
    }

    private static int links(Path database, File file) {
        try {
            return (int) Files.getAttribute(database.resolve(nameOf(file.name())), "unix:nlink");
        } catch (IOException | UnsupportedOperationException goneOrOnWindows) {
            return 1;
        }
    }

    /** Returns the files through which a range's deletions reach the last level. */
    private List<File> toCompact(KeyRange range) {
        // The files of level 0 overlap, and leave it together.
        List<File> top = keyInLevelZero(range).isEmpty() ? List.of() : levels.get(0);
        List<File> input = new ArrayList<>(top);
        Optional<KeyRange> above = top.stream().map(File::keys).reduce(KeyRange::span);
        for (List<File> level : levels.subList(1, levels.size())) {
            List<KeyRange> moving = new ArrayList<>();
            above.ifPresent(keys -> moving.add(keys.intersect(range)));
            for (File file : level) {
                if (file.deletesIn(range) || above.filter(file::overlaps).isPresent()) {
                    input.add(file);
                    if (file.overlaps(range)) {
                        moving.add(file.keys());
                    }
                }
            }
            if (!level.isEmpty()) {
                above = moving.stream().reduce(KeyRange::span);
            }
        }
        return input;
    }
}
