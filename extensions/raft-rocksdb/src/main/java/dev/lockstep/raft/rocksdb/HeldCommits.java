package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Note;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The latest commits of a database, which are kept on the heap and then written as one. Inserting a
 * row into RocksDB's write buffer costs a dozen cache misses, but only a few if thousands are
 * inserted in order. A crash loses these commits together with that buffer, and the Raft log
 * supplies both. Thread-safe.
 */
final class HeldCommits {
    /** Four times as much is no cheaper, and makes the longest batch three times as long. */
    static final long MAX_BYTES = 2 << 20;

    /**
     * The limit for all stores of the process. A store holds no more than is still free, so busy
     * stores get equal shares, and no store needs to write another's commits.
     */
    static final long MAX_TOTAL_BYTES = Math.min(8 << 20, Runtime.getRuntime().maxMemory() / 32);

    private static final AtomicLong TOTAL_BYTES = new AtomicLong();

    private final Database database;
    private final long maxBytes;

    /** An empty value is a deletion. Its monitor guards all fields. */
    private final NavigableMap<byte[], Optional<byte[]>> rows =
            new TreeMap<>(Arrays::compareUnsigned);

    private Map<Long, Note> notes = new HashMap<>();
    private DeletedBytes deleted = DeletedBytes.NONE;
    private OptionalLong hash = OptionalLong.empty();
    private @Nullable Map<String, Optional<String>> records;
    private volatile long bytes;
    private State state = State.EMPTY;

    private enum State {
        EMPTY,
        HOLDING,
        /** An error has interrupted {@link #add}, so the rows may not match the notes. */
        TORN
    }

    HeldCommits(Database database, long writeBufferBytes) {
        this.database = database;
        maxBytes = Math.min(MAX_BYTES, writeBufferBytes / 8); // one write may overfill the buffer
    }

    /** Adds a commit, with the parameters of {@link Database#write}. */
    void add(
            Map<byte[], Optional<byte[]>> changes,
            DeletedBytes moreDeleted,
            List<Note> moreNotes,
            OptionalLong newHash,
            @Nullable Map<String, Optional<String>> moreRecords)
            throws IOException {
        synchronized (rows) {
            requireWhole();
            state = State.TORN;
            long added = 0;
            for (var change : changes.entrySet()) {
                byte[] key = change.getKey();
                added += size(key, change.getValue()) - size(key, rows.put(key, change.getValue()));
            }
            for (Note note : moreNotes) {
                added += size(note) - size(notes.put(note.key(), note));
            }
            if (moreRecords != null) {
                records = records == null ? new HashMap<>() : records;
                records.putAll(moreRecords);
            }
            deleted = deleted.plus(moreDeleted);
            hash = newHash;
            resize(bytes + added);
            state = State.HOLDING;
        }
    }

    @SuppressWarnings("NullableOptional") // null is no change, and empty is a deletion
    private static long size(byte[] key, @Nullable Optional<byte[]> value) {
        return value == null ? 0 : Batch.changeBytes(key, value.orElse(null));
    }

    private static long size(@Nullable Note note) {
        Payload value = note == null ? null : note.value();
        return note == null ? 0 : Batch.CHANGE_OVERHEAD_BYTES + (value == null ? 0 : value.size());
    }

    private void resize(long newBytes) {
        TOTAL_BYTES.addAndGet(newBytes - bytes);
        bytes = newBytes;
    }

    /** Returns an estimate of the heap that the commits hold. */
    long bytes() {
        return bytes;
    }

    /** Writes the commits if they have reached a limit, or could hide a failure of the database. */
    void writeIfDue() throws IOException {
        if (bytes >= Math.min(maxBytes, MAX_TOTAL_BYTES - TOTAL_BYTES.get())
                || database.mayRefuseWrites()) {
            write();
        }
    }

    /** Writes the commits atomically. They stay if that fails. */
    void write() throws IOException {
        synchronized (rows) {
            requireWhole();
            if (state == State.HOLDING) {
                database.write(rows, deleted, List.copyOf(notes.values()), hash, records);
                drop();
            }
        }
    }

    private void requireWhole() throws IOException {
        if (state == State.TORN) {
            throw new IOException("an earlier commit to " + database.path() + " has failed");
        }
    }

    /** Forgets the commits, as a crash does. */
    void drop() {
        synchronized (rows) {
            state = State.EMPTY;
            rows.clear();
            resize(0);
            deleted = DeletedBytes.NONE;
            records = null;
            notes = new HashMap<>();
        }
    }

    /** Returns the committed rows, which follow later commits. */
    RowSource latest() {
        return new OverlaidRows(rows, database.latest());
    }

    /**
     * Returns a copy of the rows that the database lacks. It tries to leave none, because a copy of
     * thousands would cost more than a short query.
     */
    NavigableMap<byte[], Optional<byte[]>> writeOrCopy() {
        synchronized (rows) {
            try {
                write();
            } catch (IOException ignored) {
                // A query needs no space. The next commit or sync that writes reports the failure.
            }
            return new TreeMap<>(rows);
        }
    }
}
