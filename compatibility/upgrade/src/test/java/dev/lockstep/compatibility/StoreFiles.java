package dev.lockstep.compatibility;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the directory of a {@code raft-rocksdb} store as docs/reference/rocksdb.md and
 * docs/internals/disk-format.md specify it. It shares no code with the product.
 */
record StoreFiles(Path root) {
    private static final int RECORD_BYTES = 40;
    private static final int DURABLE_BYTES_AT = 28;
    private static final int SKIPPED_BYTES = 1 << 20;
    private static final String PART = "part-";

    /** Returns the store of the host with this data directory. */
    static StoreFiles beside(Path data) {
        return new StoreFiles(data.resolveSibling(data.getFileName() + ".store"));
    }

    /** Returns the current database, which a restore or a rebuild replaces. */
    Path database() throws IOException {
        return root.resolve(Files.readString(root.resolve("ACTIVE")).strip());
    }

    List<Path> publishedCheckpoints() throws IOException {
        return list(root.resolve("checkpoints"), "snapshot-.*");
    }

    static List<Path> tables(Path database) throws IOException {
        return list(database, ".*\\.sst");
    }

    /** Returns the file in which a download would resume after at least 1 MiB, or null. */
    @Nullable Path resumablePart() {
        Path download = root.resolve("checkpoints/download");
        try {
            ByteBuffer record = ByteBuffer.wrap(Files.readAllBytes(download.resolve("record")));
            long durable = record.limit() == RECORD_BYTES ? record.getLong(DURABLE_BYTES_AT) : 0;
            return list(download, PART + "\\d+").stream()
                    .filter(part -> durable >= offset(part) + SKIPPED_BYTES)
                    .findAny()
                    .orElse(null);
        } catch (NoSuchFileException e) {
            return null;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static long offset(Path part) {
        return Long.parseLong(part.getFileName().toString().substring(PART.length()));
    }

    /** Returns whether a published checkpoint has another hard link to a file. */
    boolean hasPublished(Path file) throws IOException {
        for (Path checkpoint : publishedCheckpoints()) {
            for (Path table : tables(checkpoint.resolve("files"))) {
                if (Files.isSameFile(table, file)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static List<Path> list(Path directory, String regex) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.getFileName().toString().matches(regex)).toList();
        }
    }
}
