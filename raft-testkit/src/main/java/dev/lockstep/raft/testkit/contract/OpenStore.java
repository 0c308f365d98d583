package dev.lockstep.raft.testkit.contract;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.request.UntrustedInput;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.spi.StateHasher;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.AbstractList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An instance of the state machine under test, with the notes that it should hold. */
final class OpenStore implements AutoCloseable {
    final DurableStateMachine machine;
    private final DurableStateMachineContract contract;
    private final Map<Long, Payload> notes = new TreeMap<>();

    /** Everything that Lockstep and its clients can see of a state. */
    record View(
            List<Payload> answers,
            OptionalLong stateHash,
            long hasherHash,
            @Nullable ScheduledCommand<Payload> timer) {}

    record Contents(View view, Map<Long, Payload> notes) {}

    OpenStore(DurableStateMachineContract contract, Path directory) throws Exception {
        this.contract = contract;
        machine = contract.machine(Files.createDirectories(directory));
        try {
            open();
        } catch (Exception | AssertionError e) {
            try {
                close();
            } catch (IOException closing) {
                e.addSuppressed(closing);
            }
            throw e;
        }
    }

    void open() throws IOException {
        notes.clear();
        for (Note note : machine.open()) {
            assertNotNull(note.value(), "open() returned the removed note " + note.key());
            assertNull(
                    notes.put(note.key(), note.value()),
                    "open() returned two notes with key " + note.key());
        }
    }

    View view() {
        StateHasher hasher = machine.stateHasher();
        return new View(
                contract.queries().stream().map(machine::query).toList(),
                machine.stateHash(),
                hasher == null ? 0 : hasher.capture().getAsLong(),
                machine.nextScheduledPayload());
    }

    Contents contents() {
        return new Contents(view(), new TreeMap<>(notes));
    }

    Payload apply(Command command) {
        return UntrustedInput.decode(() -> machine.apply(command, (topic, event) -> {}));
    }

    /** Applies and commits a batch. */
    void run(StoreHistory.Batch batch) throws IOException {
        batch.commands().forEach(this::apply);
        commit(batch.contents().notes(), () -> {});
    }

    /** Commits the changes that lead to the given notes. {@code step} runs as each one is read. */
    void commit(Map<Long, Payload> target, Runnable step) throws IOException {
        List<Note> changes =
                Stream.concat(notes.keySet().stream(), target.keySet().stream())
                        .distinct()
                        .filter(key -> key == 0 || !Objects.equals(notes.get(key), target.get(key)))
                        .map(key -> new Note(key, target.get(key)))
                        .toList();
        machine.commit(
                new AbstractList<>() {
                    @Override
                    public Note get(int index) {
                        step.run();
                        return changes.get(index);
                    }

                    @Override
                    public int size() {
                        return changes.size();
                    }
                });
        notes.clear();
        notes.putAll(target);
    }

    /** Runs before a part of a snapshot is read. */
    interface ReadStep {
        void at(int offset) throws IOException;
    }

    /** Restores without committing. {@code step} runs before each quarter of the snapshot. */
    void restore(byte[] snapshot, ReadStep step) throws IOException {
        int quarter = Math.max(1, snapshot.length / 4);
        machine.restore(
                new DataInputStream(
                        new InputStream() {
                            private int offset;

                            @Override
                            public int read() throws IOException {
                                byte[] one = new byte[1];
                                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
                            }

                            @Override
                            public int read(byte[] bytes, int from, int length) throws IOException {
                                if (offset % quarter == 0) {
                                    step.at(offset);
                                }
                                int count =
                                        Math.min(
                                                length,
                                                Math.min(
                                                        snapshot.length - offset,
                                                        quarter - offset % quarter));
                                System.arraycopy(snapshot, offset, bytes, from, count);
                                offset += count;
                                return count == 0 && length > 0 ? -1 : count;
                            }
                        }));
    }

    @Override
    public void close() throws IOException {
        try {
            contract.close(machine);
        } catch (Exception e) {
            throw new IOException("the store did not close", e);
        }
    }
}
