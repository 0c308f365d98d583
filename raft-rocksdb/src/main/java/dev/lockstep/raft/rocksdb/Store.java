package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.PreparedQuery;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The life cycle of a replica's databases. A restore stages a new database, and the next commit
 * activates it. The replaced one is deleted once no query or sync uses it.
 */
final class Store {
    private final Path path;
    private final RocksSettings settings;

    /** The open databases and their users. Being active or staged counts as one use. */
    private final Map<Database, Integer> users = new HashMap<>();

    private @Nullable StoreDirectory directory;
    private @Nullable Database active;

    /** Belongs to the staged database if there is one, and else to the active one. */
    private volatile @Nullable Batch batch;

    private boolean closed;

    Store(Path path, RocksSettings settings) {
        this.path = path;
        this.settings = settings;
    }

    /** Reopens the files, which also clears an error that made RocksDB refuse writes. */
    synchronized List<Note> open() throws IOException {
        if (closed) {
            throw unavailable();
        }
        closeDatabases();
        StoreDirectory files = new StoreDirectory(path);
        Path existing = files.active();
        Database database =
                new Database(
                        existing == null ? files.first() : existing, settings, existing == null);
        users.put(database, 1);
        try {
            // RocksDB's lock now excludes other owners. The last switch may not be durable yet.
            files.activate(database.path());
            files.databasesOtherThan(database.path()).forEach(StoreDirectory::delete);
            directory = files;
            active = database;
            batch = new Batch(database, settings.hashesRows());
            return database.notes();
        } catch (IOException | RuntimeException e) {
            closeDatabases();
            throw e;
        }
    }

    Batch batch() {
        Batch current = batch;
        if (current == null) {
            throw unavailable();
        }
        return current;
    }

    RocksMetrics metrics() {
        return new RocksMetrics(() -> batch, settings.memory());
    }

    private synchronized IllegalStateException unavailable() {
        return new IllegalStateException(
                "the store in "
                        + path
                        + (closed
                                ? " is closed. Close a state machine only after its group has stopped"
                                : " is not open. Pass the state machine to a host, or call open() first"));
    }

    synchronized void commit(List<Note> notes) throws IOException {
        Database database = batch().database();
        batch().commit(notes);
        if (!database.equals(active)) {
            database.sync();
            Objects.requireNonNull(directory).activate(database.path());
            Database replaced = Objects.requireNonNull(active);
            active = database;
            release(replaced);
        }
    }

    /** Stages the rows of a checkpoint, or no rows if it is null. */
    synchronized void stage(@Nullable Path checkpoint) throws IOException {
        Database previous = batch().database();
        Path target = Objects.requireNonNull(directory).next();
        Database staged = null;
        try {
            if (checkpoint != null) {
                StoreDirectory.copy(checkpoint, target);
            }
            staged = new Database(target, settings, checkpoint == null);
            Batch restored = new Batch(staged, settings.hashesRows());
            restored.commit(
                    staged.notes().stream().map(note -> new Note(note.key(), null)).toList());
            users.put(staged, 1);
            batch = restored;
        } catch (IOException | RuntimeException e) {
            if (staged != null) {
                staged.close();
            }
            StoreDirectory.delete(target);
            throw e;
        }
        if (!previous.equals(active)) {
            release(previous);
        }
    }

    void sync() throws IOException {
        Database database;
        synchronized (this) {
            if (active == null) {
                throw unavailable();
            }
            database = active;
            retain(database);
        }
        try {
            database.sync();
        } finally {
            release(database);
        }
    }

    /** Binds a query to the current state, including uncommitted changes. */
    synchronized <R> PreparedQuery<R> prepare(DeclaredTables tables, Function<ReadView, R> query) {
        Database database = batch().database();
        var changes = new TreeMap<>(batch().changes());
        Database.Version version = database.pin();
        retain(database);
        return new PreparedQuery<>() {
            private boolean released;

            @Override
            public synchronized R run() {
                if (released) {
                    throw new IllegalStateException("the query is closed");
                }
                ReadView view = new ReadView(tables, version, changes);
                try {
                    return query.apply(view);
                } finally {
                    view.end();
                }
            }

            @Override
            public synchronized void close() {
                if (!released) {
                    released = true;
                    version.release();
                    release(database);
                }
            }
        };
    }

    private void retain(Database database) {
        users.merge(database, 1, Integer::sum);
    }

    private synchronized void release(Database database) {
        if (users.remove(database, 1)) {
            database.close();
            StoreDirectory.delete(database.path());
        } else {
            users.computeIfPresent(database, (unused, count) -> count - 1);
        }
    }

    synchronized void close() {
        closed = true;
        closeDatabases();
    }

    private void closeDatabases() {
        batch = null;
        active = null;
        users.keySet().forEach(Database::close);
        users.clear();
    }
}
