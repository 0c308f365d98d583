package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.spi.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.rocksdb.Checkpoint;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Creates a store from a plain RocksDB database. */
final class DatabaseImport {
    private DatabaseImport() {}

    static void run(RocksDB source, Path directory) throws IOException {
        if (!source.isOwningHandle()) {
            throw new IllegalStateException("the database to import is closed");
        }
        StoreDirectory files = new StoreDirectory(directory);
        if (!Directories.isEmpty(directory)) {
            throw new IOException(
                    "cannot import into "
                            + directory
                            + ", which is not empty. Nothing was changed");
        }
        Path target = files.next();
        try (Checkpoint checkpoint = Checkpoint.create(source)) {
            // RocksDB creates the checkpoint's directory itself, and open to all users.
            Path copy = StoreDirectory.create(target).resolve("import");
            checkpoint.createCheckpoint(copy.toString());
            for (Path file : Directories.list(copy)) {
                Files.move(file, target.resolve(file.getFileName()));
            }
            Files.delete(copy);
            Directories.sync(target);
            addHash(target);
        } catch (RocksDBException | IOException | UncheckedIOException e) {
            StoreDirectory.delete(target);
            throw new IOException(
                    "cannot import the database. It must have one column family, the"
                            + " default comparator and no merge operands: "
                            + e.getMessage(),
                    e);
        }
        files.activate(target);
    }

    private static void addHash(Path path) throws IOException {
        Database database = new Database(path, RocksSettings.defaults(), true);
        try {
            OptionalLong hash = OptionalLong.of(RowHash.ofAll(database.latest()));
            database.write(Map.of(), DeletedBytes.NONE, List.of(), hash, CheckedTables.ofImport());
            database.sync();
        } finally {
            database.close();
        }
    }
}
