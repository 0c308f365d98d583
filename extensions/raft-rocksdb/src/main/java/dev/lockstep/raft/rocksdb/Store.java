package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.PreparedQuery;
import dev.lockstep.raft.spi.StoreReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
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
    private volatile @Nullable Database active;

    /** Belongs to the staged database if there is one, and else to the active one. */
    private volatile @Nullable Batch batch;

    /** Completes when the files of all replaced databases are deleted. */
    private CompletableFuture<Void> deletions = CompletableFuture.completedFuture(null);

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
        Path current = existing == null ? StoreDirectory.create(files.first()) : existing;
        Database database = new Database(current, settings, existing == null);
        users.put(database, 1);
        try {
            // RocksDB's lock now excludes other owners. The last switch may not be durable yet.
            files.activate(database.path());
            files.discarded().forEach(this::deleteLater);
            files.databasesOtherThan(database.path()).forEach(this::discard);
            directory = files;
            active = database;
            batch = new Batch(database, settings);
            database.startCompactor();
            return database.notes();
        } catch (IOException | RuntimeException e) {
            closeDatabases();
            if (database.corruption() != null) {
                throw new IOException(e.getMessage() + Corruption.UNOPENED_ADVICE, e);
            }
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
            if (checkpoint == null) {
                StoreDirectory.create(target);
            } else {
                StoreDirectory.copy(checkpoint, target);
            }
            staged = new Database(target, settings, checkpoint == null);
            Batch restored = new Batch(staged, settings);
            staged.startCompactor();
            restored.commit(
                    staged.notes().stream().map(note -> new Note(note.key(), null)).toList());
            staged.held.write(); // here a full disk makes the replica wait
            users.put(staged, 1);
            batch = restored;
        } catch (IOException | RuntimeException e) {
            if (staged != null) {
                staged.discard();
            }
            discard(target);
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
            database.compactor().onFlushed();
        } finally {
            release(database);
        }
    }

    /** Binds a query to the current state, including uncommitted changes. */
    synchronized <R> PreparedQuery<R> prepare(DeclaredTables tables, Function<ReadView, R> query) {
        Database database = batch().database();
        var changes = new TreeMap<>(batch().changes());
        DeletedRows.PinnedRows pinned = batch().pin();
        retain(database);
        return new PreparedQuery<>() {
            private boolean released;

            @Override
            public synchronized R run() {
                if (released) {
                    throw new IllegalStateException("the query is closed");
                }
                ReadView view = new ReadView(tables, pinned.rows(), changes);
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
                    pinned.release();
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
            database.discard();
            discard(database.path());
        } else {
            users.computeIfPresent(database, (unused, count) -> count - 1);
        }
    }

    private void discard(Path database) {
        deleteLater(StoreDirectory.discard(database));
    }

    /**
     * Deletes files on another thread, because gigabytes would block the apply thread for seconds.
     */
    private void deleteLater(Path files) {
        deletions =
                deletions.thenRunAsync(() -> StoreDirectory.delete(files), Store::startDeletion);
    }

    private static void startDeletion(Runnable deletion) {
        try {
            newThread(deletion, "deletion").start();
        } catch (OutOfMemoryError atThreadLimit) {
            deletion.run();
        }
    }

    static Thread newThread(Runnable task, String job) {
        Thread thread = new Thread(null, task, "lockstep-store-" + job, 0, false);
        thread.setDaemon(true);
        return thread;
    }

    /** Does not wait for a restore or a commit. */
    StoreReport report() {
        Database database = active;
        return database == null
                ? StoreReport.NONE
                : new StoreReport(database.path(), database.corruption());
    }

    List<HostFinding> findings() {
        Batch current = batch;
        return current == null ? List.of() : current.findings();
    }

    /** Verifies a file of a checkpoint. */
    void verify(Path file) throws IOException {
        try {
            StoreDirectory.verify(file);
        } catch (IOException e) {
            Database database = active;
            if (database != null) {
                database.onVerificationFailed(file);
            }
            throw e;
        }
    }

    synchronized void close() {
        closed = true;
        Batch last = batch;
        if (last != null) {
            last.saveSamples();
        }
        closeDatabases();
        ManagedFuture.of(deletions).join();
    }

    private void closeDatabases() {
        batch = null;
        active = null;
        users.keySet().forEach(Database::close);
        users.clear();
    }
}
