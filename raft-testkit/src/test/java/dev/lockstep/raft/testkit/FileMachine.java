package dev.lockstep.raft.testkit;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.CRC32C;

/**
 * A sum in a database of its own: a file to which each commit appends one record with all that it
 * changes. Opening drops everything from the first incomplete record, and rewrites the rest.
 *
 * <pre>
 *   u32 bytes of the rest, u32 CRC-32C of them
 *   u8  whether all before is void, u64 the sum
 *   u32 notes; each u64 key, u32 size or -1 when it is removed, its bytes
 * </pre>
 */
final class FileMachine implements DurableStateMachine, AutoCloseable {
    private static final int HEAD_BYTES = 8;

    private final FileChannel file;

    /** The length of the synced prefix. */
    volatile long syncedBytes;

    /** How many commands it has run itself. */
    final AtomicInteger applied = new AtomicInteger();

    /** How often a view of the state was taken. */
    final AtomicInteger views = new AtomicInteger();

    /** How many of those views were released. */
    final AtomicInteger released = new AtomicInteger();

    volatile boolean failsToSync;
    volatile boolean failsToRestore;

    private long sum;
    private boolean isVoid;

    FileMachine(Path path) throws IOException {
        this(
                FileChannel.open(
                        path,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.READ,
                        StandardOpenOption.WRITE));
    }

    FileMachine(FileChannel file) {
        this.file = file;
    }

    @Override
    public List<Note> open() throws IOException {
        TreeMap<Long, Note> notes = new TreeMap<>();
        sum = 0;
        isVoid = false;
        file.position(0);
        for (ByteBuffer record = read(); record != null; record = read()) {
            // After a failed sync, data may be readable but not durable, and no later sync would
            // write it.
            write(record);
            if (record.get() == 1) {
                notes.clear();
            }
            sum = record.getLong();
            for (int left = record.getInt(); left > 0; left--) {
                long key = record.getLong();
                int size = record.getInt();
                if (size < 0) {
                    notes.remove(key);
                } else {
                    byte[] value = new byte[size];
                    record.get(value);
                    notes.put(key, new Note(key, Payload.wrap(value)));
                }
            }
        }
        file.truncate(file.position());
        return List.copyOf(notes.values());
    }

    @Override
    public boolean hasExistingData() {
        return false;
    }

    /** Returns null, without moving the position, if there is no complete record. */
    private ByteBuffer read() throws IOException {
        long at = file.position();
        ByteBuffer head = ByteBuffer.allocate(HEAD_BYTES);
        if (file.read(head, at) < HEAD_BYTES) {
            return null;
        }
        head.flip();
        int size = head.getInt();
        if (size <= 0 || size > file.size() - at - HEAD_BYTES) {
            return null;
        }
        ByteBuffer record = ByteBuffer.allocate(size);
        file.read(record, at + HEAD_BYTES);
        record.flip();
        return checksum(record) == head.getInt() ? record : null;
    }

    @Override
    public void commit(List<Note> notes) throws IOException {
        int size = 13;
        for (Note note : notes) {
            size += 12 + (note.value() == null ? 0 : note.value().size());
        }
        ByteBuffer record = ByteBuffer.allocate(size);
        record.put((byte) (isVoid ? 1 : 0)).putLong(sum).putInt(notes.size());
        for (Note note : notes) {
            record.putLong(note.key()).putInt(note.value() == null ? -1 : note.value().size());
            if (note.value() != null) {
                note.value().writeTo(record);
            }
        }
        write(record.flip());
        isVoid = false;
    }

    private void write(ByteBuffer record) throws IOException {
        int size = record.remaining();
        ByteBuffer all = ByteBuffer.allocate(HEAD_BYTES + size);
        all.putInt(size).putInt(checksum(record)).put(record.duplicate()).flip();
        while (all.hasRemaining()) {
            int unusedCount = file.write(all);
        }
    }

    private static int checksum(ByteBuffer record) {
        CRC32C checksum = new CRC32C();
        checksum.update(record.duplicate());
        return (int) checksum.getValue();
    }

    @Override
    public void sync() throws IOException {
        if (failsToSync) {
            throw new IOException("the disk of the store is gone");
        }
        long bytes = file.size();
        file.force(true);
        syncedBytes = bytes;
    }

    @Override
    public void clear() throws IOException {
        file.truncate(0);
        file.force(true);
        sum = 0;
        syncedBytes = 0;
    }

    @Override
    public Payload apply(Command command) {
        applied.incrementAndGet();
        sum += command.payload().asLong();
        return Payload.of(sum);
    }

    @Override
    public OptionalLong stateHash() {
        return OptionalLong.of(sum);
    }

    @Override
    public Payload query(Payload question) {
        return Payload.of(sum);
    }

    @Override
    public SnapshotSource snapshot() {
        long frozen = sum;
        views.incrementAndGet();
        return new SnapshotSource() {
            @Override
            public void writeTo(DataOutputStream out) throws IOException {
                out.writeLong(frozen);
            }

            @Override
            public void close() {
                released.incrementAndGet();
            }
        };
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        if (failsToRestore) {
            throw new IOException("the store is full");
        }
        sum = in.readLong();
        isVoid = true;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
