package dev.lockstep.examples.bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.TypedStateMachine;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatchWithIndex;
import org.rocksdb.WriteOptions;

/**
 * A durable state machine that keeps JSON values under ASCII keys in RocksDB. Changes collect in an
 * indexed write batch, where reads see them, until {@link #commit} writes them atomically.
 */
abstract class RocksStateMachine<C, Q, R> extends TypedStateMachine<C, Q, R>
        implements DurableStateMachine, Closeable {
    private static final String NOTES = "~note/";
    private static final int RESTORE_BATCH_KEYS = 10_000;

    static {
        RocksDB.loadLibrary();
    }

    private final Options options;
    private final ReadOptions reads = new ReadOptions();
    private final WriteOptions writes = new WriteOptions(); // write-ahead log, without fsync
    private final WriteBatchWithIndex batch = new WriteBatchWithIndex(true);
    private final RocksDB db;

    RocksStateMachine(Codecs<C, Q, R> codecs, Path directory) throws IOException {
        this(codecs, directory, new Options());
    }

    /** Takes ownership of the options. */
    RocksStateMachine(Codecs<C, Q, R> codecs, Path directory, Options options) throws IOException {
        super(codecs);
        this.options = options.setCreateIfMissing(true).setAllowFAllocate(false);
        try {
            db = RocksDB.open(options, Files.createDirectories(directory).toString());
        } catch (RocksDBException e) {
            throw new IOException("cannot open the database in " + directory, e);
        }
    }

    final <T> @Nullable T get(String key, Class<T> type) {
        try {
            byte[] value = batch.getFromBatchAndDB(db, reads, bytes(key));
            return value == null ? null : Json.GSON.fromJson(text(value), type);
        } catch (RocksDBException e) {
            throw new UncheckedIOException(new IOException(e));
        }
    }

    final void put(String key, Object value) {
        run(() -> batch.put(bytes(key), bytes(Json.GSON.toJson(value))));
    }

    final void delete(String key) {
        run(() -> batch.delete(bytes(key)));
    }

    /** Returns the values under a prefix whose keys sort after {@code prefix + after}. */
    final <T> List<T> list(String prefix, String after, int limit, Class<T> type) {
        return scan(prefix, after, limit, (key, value) -> Json.GSON.fromJson(text(value), type));
    }

    private <T> List<T> scan(
            String prefix, String after, int limit, BiFunction<String, byte[], T> decode) {
        List<T> found = new ArrayList<>();
        try (RocksIterator rows = batch.newIteratorWithBase(db.newIterator())) {
            rows.seek(bytes(prefix + after + "\0"));
            while (found.size() < limit && rows.isValid() && text(rows.key()).startsWith(prefix)) {
                found.add(decode.apply(text(rows.key()).substring(prefix.length()), rows.value()));
                rows.next();
            }
            run(rows::status); // a read error also ends the iteration
        }
        return found;
    }

    @Override
    public final List<Note> open() {
        batch.clear();
        List<Note> notes = scan(NOTES, "", Integer.MAX_VALUE, RocksStateMachine::note);
        if (notes.isEmpty()) {
            clear(); // a crash may have interrupted a restore
        }
        return notes;
    }

    private static Note note(String key, byte[] value) {
        return new Note(Long.parseLong(key), Payload.wrap(value));
    }

    @Override
    public final void commit(List<Note> notes) {
        for (Note note : notes) {
            Payload value = note.value();
            if (value == null) {
                delete(NOTES + note.key());
            } else {
                run(() -> batch.put(bytes(NOTES + note.key()), value.toByteArray()));
            }
        }
        run(() -> db.write(writes, batch));
        batch.clear();
    }

    @Override
    public final void sync() {
        run(db::syncWal);
    }

    @Override
    public final void clear() {
        batch.clear();
        run(() -> db.deleteRange(new byte[] {0}, new byte[] {(byte) 0xff}));
    }

    @Override
    public final SnapshotSource snapshot() {
        RocksIterator rows = db.newIterator(); // does not see later writes
        return new SnapshotSource() {
            @Override
            public void writeTo(DataOutputStream out) throws IOException {
                for (rows.seekToFirst(); rows.isValid(); rows.next()) {
                    String key = text(rows.key());
                    if (!key.startsWith(NOTES)) {
                        out.writeBoolean(true);
                        out.writeUTF(key);
                        out.writeUTF(text(rows.value()));
                    }
                }
                run(rows::status);
                out.writeBoolean(false);
            }

            @Override
            public void close() {
                rows.close();
            }
        };
    }

    /** Loads in batches. The store counts as empty until Lockstep commits its notes. */
    @Override
    public final void restore(DataInputStream in) throws IOException {
        clear();
        sync();
        while (in.readBoolean()) {
            byte[] key = bytes(in.readUTF());
            byte[] value = bytes(in.readUTF());
            run(() -> batch.put(key, value));
            if (batch.count() >= RESTORE_BATCH_KEYS) {
                commit(List.of());
            }
        }
    }

    @Override
    public final void close() {
        try (options;
                reads;
                writes;
                batch) {
            run(db::closeE);
        }
    }

    private interface RocksCall {
        void run() throws RocksDBException;
    }

    private static void run(RocksCall call) {
        try {
            call.run();
        } catch (RocksDBException e) {
            throw new UncheckedIOException(new IOException(e));
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, UTF_8);
    }
}
