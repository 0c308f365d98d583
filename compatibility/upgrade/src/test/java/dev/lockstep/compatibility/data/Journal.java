package dev.lockstep.compatibility.data;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/** A text to which each command is appended. A command responds with its offset and itself. */
class Journal implements StateMachine {
    String text = "";

    @Override
    public Payload apply(Command command) {
        int offset = text.length();
        text += Deployment.abbreviate(command.payload().asString()) + ";";
        return Payload.of(offset + " " + command.payload().asString());
    }

    @Override
    public Payload query(Payload query) {
        return Payload.of(Deployment.abbreviate(text));
    }

    @Override
    public OptionalLong stateHash() {
        return OptionalLong.of(text.hashCode());
    }

    @Override
    public SnapshotSource snapshot() {
        String saved = text;
        return out -> out.writeUTF(saved);
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        text = in.readUTF();
    }

    /** A release that appends one character too many. */
    static final class Faulty extends Journal {
        @Override
        public Payload apply(Command command) {
            Payload result = super.apply(command);
            text += "!";
            return result;
        }
    }

    /** Keeps the text in the first line of a file, and a note in each further line. */
    static final class Durable extends Journal implements DurableStateMachine {
        private final Path file;
        private final Map<Long, Payload> notes = new TreeMap<>();

        Durable(Path file) {
            this.file = file;
        }

        @Override
        public List<Note> open() throws IOException {
            List<String> lines = Files.exists(file) ? Files.readAllLines(file) : List.of("");
            text = lines.get(0);
            for (String line : lines.subList(1, lines.size())) {
                String[] note = line.split(" ", -1);
                notes.put(Long.valueOf(note[0]), Payload.wrap(HexFormat.of().parseHex(note[1])));
            }
            return notes.keySet().stream().map(key -> new Note(key, notes.get(key))).toList();
        }

        @Override
        public boolean hasExistingData() {
            return false;
        }

        @Override
        public void commit(List<Note> changed) throws IOException {
            changed.forEach(note -> notes.compute(note.key(), (key, old) -> note.value()));
            List<String> lines = new ArrayList<>(List.of(text));
            notes.forEach(
                    (key, value) ->
                            lines.add(key + " " + HexFormat.of().formatHex(value.toByteArray())));
            Path next = Files.write(file.resolveSibling(file.getFileName() + ".tmp"), lines);
            Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        }

        /** Only processes are killed, which loses no commit. */
        @Override
        public void sync() {}

        @Override
        public void clear() throws IOException {
            text = "";
            notes.clear();
            Files.deleteIfExists(file);
        }
    }
}
