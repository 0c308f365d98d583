package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.FileSnapshot;
import dev.lockstep.raft.spi.PrivateFiles;
import dev.lockstep.raft.spi.StoreFullException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/**
 * The files of a store. Each restore creates a database {@code db-N}, and the file {@code ACTIVE}
 * names the one that counts. Replacing that file is the atomic switch; any other database is a
 * leftover, and is renamed to {@code discarded-*} for its deletion. New directories are private.
 */
final class StoreDirectory {
    static final String CHECKPOINTS = "checkpoints";

    private static final String PREFIX = "db-";
    private static final String DISCARDED = "discarded-";
    private static final Pattern DATABASE = Pattern.compile(PREFIX + "[0-9]{1,18}");

    private final Path root;
    private final Path pointer;
    private long lastNumber;

    StoreDirectory(Path directory) throws IOException {
        createDurably(directory.toAbsolutePath(), true);
        root = directory.toRealPath(); // within a process, RocksDB locks by name
        pointer = root.resolve("ACTIVE");
        if (Files.exists(root.resolve("CURRENT"))) {
            throw new IOException(
                    root
                            + " holds a plain RocksDB database, which was not changed. Copy it to"
                            + " a new directory with RocksStateMachine.importDatabase");
        }
    }

    private static void createDurably(Path directory, boolean isPrivate) throws IOException {
        Path parent = directory.getParent();
        if (parent != null && !Files.isDirectory(directory)) {
            createDurably(parent, false);
            try {
                Path unused =
                        isPrivate
                                ? PrivateFiles.createDirectory(directory)
                                : Files.createDirectories(directory);
            } catch (IOException e) {
                throw StoreFullException.ifFull(parent, e);
            }
            Directories.sync(parent);
        }
    }

    /** Creates the directory of a database, unless it exists, and returns it. */
    static Path create(Path database) throws IOException {
        try {
            return PrivateFiles.createDirectory(database);
        } catch (IOException e) {
            throw StoreFullException.ifFull(Objects.requireNonNull(database.getParent()), e);
        }
    }

    /** Returns the database that a new store starts with. */
    Path first() {
        return root.resolve(PREFIX + 0);
    }

    /** Returns an unused path for a database. */
    Path next() {
        Path path;
        do {
            path = root.resolve(PREFIX + ++lastNumber);
        } while (Files.exists(path));
        return path;
    }

    /** Returns the active database, or null if the store is new. */
    @Nullable Path active() throws IOException {
        if (Files.notExists(pointer)) {
            if (!databasesOtherThan(first()).isEmpty()) {
                throw new IOException(
                        pointer
                                + " is missing: an import did not finish, or the file"
                                + " was deleted. Import into an empty directory, or"
                                + " replace this replica");
            }
            return null;
        }
        String name = Files.readString(pointer, StandardCharsets.ISO_8859_1).strip();
        if (!DATABASE.matcher(name).matches() || !Files.isDirectory(root.resolve(name))) {
            throw new IOException(
                    pointer + " names no database. Nothing was changed; replace this replica");
        }
        return root.resolve(name);
    }

    void activate(Path database) throws IOException {
        Path temporary = root.resolve("ACTIVE.tmp");
        try {
            Files.writeString(temporary, database.getFileName() + "\n");
        } catch (IOException e) {
            throw StoreFullException.ifFull(root, e);
        }
        force(temporary);
        Directories.sync(root);
        Files.move(temporary, pointer, StandardCopyOption.ATOMIC_MOVE);
        Directories.sync(root);
    }

    List<Path> databasesOtherThan(Path database) throws IOException {
        return Directories.list(root).stream()
                .filter(path -> DATABASE.matcher(path.getFileName().toString()).matches())
                .filter(path -> !path.equals(database))
                .toList();
    }

    /** Creates a database from a checkpoint, sharing the files that RocksDB never changes. */
    static void copy(Path checkpoint, Path target) throws IOException {
        create(target);
        for (Path file : Directories.list(checkpoint)) {
            String name = file.getFileName().toString();
            Path copy = target.resolve(name);
            boolean immutable = name.endsWith(".sst") || name.endsWith(".blob");
            if (!immutable || !link(copy, file)) {
                try {
                    Files.copy(file, copy);
                } catch (IOException e) {
                    throw StoreFullException.ifFull(target, e);
                }
            }
            force(copy);
        }
        Directories.sync(target);
    }

    /** Checks the block checksums of a table file, and ignores other files. */
    static void verify(Path file) throws IOException {
        if (file.toString().endsWith(".sst")) {
            try (Options options = new Options();
                    SstFileReader reader = new SstFileReader(options)) {
                reader.open(file.toString());
                reader.verifyChecksum();
            } catch (RocksDBException e) {
                throw new IOException(
                        "the store's file "
                                + file.getFileName()
                                + " failed verification: "
                                + e.getMessage(),
                        e);
            }
        }
    }

    private static boolean link(Path link, Path file) {
        try {
            Files.createLink(link, file);
            return true;
        } catch (IOException | UnsupportedOperationException noHardLinks) {
            return false;
        }
    }

    private static void force(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.force(true);
        }
    }

    /** Frees a closed database's name, and returns the directory to delete. */
    static Path discard(Path database) {
        try {
            return Files.move(database, database.resolveSibling(DISCARDED + UUID.randomUUID()));
        } catch (IOException e) {
            delete(database); // a rename may need space
            return database.resolveSibling(DISCARDED);
        }
    }

    /** Returns the directories whose deletion may not have finished. */
    List<Path> discarded() throws IOException {
        return Directories.list(root).stream()
                .filter(path -> path.getFileName().toString().startsWith(DISCARDED))
                .toList();
    }

    static void delete(Path database) {
        if (Files.isSymbolicLink(database)) {
            boolean unused = database.toFile().delete();
        } else {
            FileSnapshot.ofOwn(database).close();
        }
    }
}
