package dev.lockstep.examples.bank;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.SYNC;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.FileSnapshot;
import dev.lockstep.raft.spi.Note;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * Converts the data of 0.4 and earlier, whose commands and rows equal today's. Its cluster is named
 * "bank". A store is a plain RocksDB database that keeps Lockstep's notes among its rows. A
 * snapshot has {@code true}, the key and the value for each row, and ends with {@code false}.
 */
final class Migration {
    private static final String NOTES = "~note/";

    // These directories get deleted, so their names must not be those of an operator's copy.
    static final String SOURCE_SUFFIX = ".lockstep-conversion-source";
    static final String TARGET_SUFFIX = ".lockstep-conversion-target";

    private interface RowSource {
        void copyTo(RocksDB target) throws IOException, RocksDBException;
    }

    private Migration() {}

    /** Returns a host's cluster name. That of an old host is saved before its stores change. */
    static String clusterOf(Path host) throws IOException {
        Path file = host.resolve("cluster");
        if (Files.notExists(file)
                && Placement.SHARDS.stream().map(host::resolve).anyMatch(Migration::isOldStore)) {
            move(Files.writeString(host.resolve("cluster.tmp"), "bank\n", CREATE, SYNC), file);
        }
        return Files.exists(file) ? Files.readString(file).strip() : Placement.CLUSTER;
    }

    private static boolean isOldStore(Path store) {
        return Files.exists(store.resolve("CURRENT")) && Files.notExists(store.resolve("ACTIVE"));
    }

    /**
     * Converts a store if it is old, or finishes an interrupted conversion. The old store is only
     * read, and is deleted after the complete new one has taken its name.
     */
    static void convertStore(Path store) throws IOException {
        Path old = store.resolveSibling(store.getFileName() + SOURCE_SUFFIX);
        Path scratch = store.resolveSibling(store.getFileName() + TARGET_SUFFIX);
        if (isOldStore(store)) {
            move(store, old);
        }
        if (Files.exists(old) && Files.notExists(store)) {
            List<Note> notes = new ArrayList<>();
            Path converted = importRows(scratch, target -> copyStore(old, target, notes));
            try (Ledger ledger = new Ledger(converted)) {
                var unused = ledger.open();
                if (notes.isEmpty()) {
                    ledger.clear(); // the rows are those of an interrupted restore
                }
                ledger.commit(notes);
                ledger.sync();
            }
            move(converted, store);
        }
        delete(scratch);
        delete(old);
    }

    private static void copyStore(Path old, RocksDB target, List<Note> notes)
            throws RocksDBException {
        try (Options options = new Options();
                RocksDB source = RocksDB.openReadOnly(options, old.toString());
                RocksIterator rows = source.newIterator()) {
            for (rows.seekToFirst(); rows.isValid(); rows.next()) {
                String key = new String(rows.key(), UTF_8);
                if (key.startsWith(NOTES)) {
                    long number = Long.parseLong(key.substring(NOTES.length()));
                    notes.add(new Note(number, Payload.wrap(rows.value())));
                } else {
                    target.put(rows.key(), rows.value());
                }
            }
            rows.status(); // a read error also ends the iteration
        }
    }

    /**
     * Returns whether a snapshot is old, and resets the stream. A checkpoint starts in the same
     * way, but has at least one file, and no slash in its name.
     */
    static boolean isOldSnapshot(DataInputStream in) throws IOException {
        in.mark(3 + 0xffff); // a boolean and the longest text
        boolean isOld = !in.readBoolean() || in.readUTF().contains("/");
        in.reset();
        return isOld;
    }

    /** Restores an old snapshot, which comes from the log's directory, a peer or a backup. */
    static void restoreSnapshot(DataInputStream in, Ledger ledger) throws IOException {
        // Lockstep deletes what a crash leaves under this prefix.
        Path scratch = ledger.checkpointDirectory().resolve("packed-old");
        try {
            Path checkpoint = scratch.resolve("checkpoint");
            try (Ledger converted = new Ledger(importRows(scratch, rows -> copyRows(in, rows)))) {
                var unused = converted.open();
                converted.checkpoint(checkpoint);
            }
            ledger.restoreCheckpoint(checkpoint);
        } finally {
            delete(scratch);
        }
    }

    private static void copyRows(DataInputStream in, RocksDB target)
            throws IOException, RocksDBException {
        while (in.readBoolean()) {
            target.put(in.readUTF().getBytes(UTF_8), in.readUTF().getBytes(UTF_8));
        }
    }

    /** Creates a store with the given rows under a scratch directory, and returns its path. */
    private static Path importRows(Path scratch, RowSource source) throws IOException {
        delete(scratch);
        Path plain = Files.createDirectories(scratch.resolve("rows"));
        Path store = scratch.resolve("store");
        RocksDB.loadLibrary();
        try (Options options = new Options().setCreateIfMissing(true);
                RocksDB rows = RocksDB.open(options, plain.toString())) {
            source.copyTo(rows);
            RocksStateMachine.importDatabase(rows, store);
        } catch (RocksDBException e) {
            throw new IOException("cannot convert the old data in " + scratch, e);
        }
        return store;
    }

    private static void move(Path source, Path target) throws IOException {
        Files.move(source, target, ATOMIC_MOVE);
        Directories.sync(target.resolveSibling("."));
    }

    private static void delete(Path directory) {
        if (Files.exists(directory)) {
            FileSnapshot.ofOwn(directory).close();
        }
    }
}
