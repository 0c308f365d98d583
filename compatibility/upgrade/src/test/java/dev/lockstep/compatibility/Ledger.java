package dev.lockstep.compatibility;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * A durable list of commands, in a file that each commit replaces. A command responds with its
 * position, and a query with the positions of equal commands. It may use only the API of release
 * 0.4.
 */
final class Ledger implements DurableStateMachine {
    static final List<String> GROUPS = List.of("ledger", "journal");

    private final Path file;
    private final List<Payload> entries = new ArrayList<>();
    private final Map<Long, Payload> notes = new TreeMap<>();
    private final AtomicInteger changes = new AtomicInteger();

    Ledger(Path file) {
        this.file = file;
    }

    /** Returns the number of commands, restores and resets in this process. */
    int changes() {
        return changes.get();
    }

    @Override
    public List<Note> open() throws IOException {
        entries.clear();
        notes.clear();
        if (Files.exists(file)) {
            try (var in =
                    new DataInputStream(new BufferedInputStream(Files.newInputStream(file)))) {
                entries.addAll(readAll(in));
                for (Payload value : readAll(in)) {
                    notes.put(in.readLong(), value);
                }
            }
        }
        return notes.entrySet().stream()
                .map(note -> new Note(note.getKey(), note.getValue()))
                .toList();
    }

    @Override
    public void commit(List<Note> changed) throws IOException {
        changed.forEach(note -> notes.compute(note.key(), (key, old) -> note.value()));
        Path next = file.resolveSibling(file.getFileName() + ".tmp");
        try (var out =
                new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(next)))) {
            writeAll(out, entries);
            writeAll(out, List.copyOf(notes.values()));
            for (long key : notes.keySet()) {
                out.writeLong(key);
            }
        }
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    }

    /** The tests kill only processes, which loses no commit. */
    @Override
    public void sync() {}

    @Override
    public void clear() throws IOException {
        changes.incrementAndGet();
        entries.clear();
        notes.clear();
        Files.deleteIfExists(file);
    }

    @Override
    public Payload apply(Command command) {
        changes.incrementAndGet();
        entries.add(command.payload());
        return Payload.of(Integer.toString(entries.size() - 1));
    }

    @Override
    public Payload query(Payload query) {
        return Payload.of(
                IntStream.range(0, entries.size())
                        .filter(position -> entries.get(position).equals(query))
                        .boxed()
                        .toList()
                        .toString());
    }

    @Override
    public SnapshotSource snapshot() {
        List<Payload> saved = List.copyOf(entries);
        return out -> writeAll(out, saved);
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        changes.incrementAndGet();
        entries.clear();
        entries.addAll(readAll(in));
    }

    private static void writeAll(DataOutputStream out, List<Payload> values) throws IOException {
        out.writeInt(values.size());
        for (Payload value : values) {
            out.writeInt(value.size());
            out.write(value.toByteArray());
        }
    }

    private static List<Payload> readAll(DataInputStream in) throws IOException {
        List<Payload> values = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            byte[] bytes = new byte[in.readInt()];
            in.readFully(bytes);
            values.add(Payload.wrap(bytes));
        }
        return values;
    }
}
