package dev.lockstep.raft.testkit.contract;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.FileSnapshot;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateHasher;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/** A counter that appends one line per commit to a file, and makes one chosen mistake. */
final class JournalCounter implements CheckpointStateMachine, AutoCloseable {
    enum Mistake {
        NONE,
        STATE_BEFORE_NOTES,
        NOTES_BEFORE_STATE,
        TWO_FILES,
        STORES_IN_APPLY,
        NO_NOTES,
        KEEPS_REMOVED_NOTES,
        SKIPS_EMPTY_BATCH,
        WRITES_ONLY_AT_CLOSE,
        EARLY_SWITCH,
        RESTORE_MERGES,
        LIVE_DIRECTORY,
        LINKS_LIVE_FILE,
        APPLY_MISSES_BATCH,
        QUERY_MISSES_BATCH,
        CLEAR_KEEPS_NOTES,
        CONSTANT_ANSWER,
        OPEN_FORGETS_TIMER,
        OPEN_FORGETS_HASH,
        OPEN_FORGETS_HASHER
    }

    private final Path directory;
    private final Path journal;
    private final Mistake mistake;
    private final Map<Long, Note> notes = new TreeMap<>();
    private long value;
    private long committed;

    /** A copy of the value that only commands maintain, as a faulty index or cache would be. */
    private long cached;

    boolean isClosed;

    JournalCounter(Path directory, Mistake mistake) throws IOException {
        this.directory = directory;
        this.journal = Files.createDirectories(directory.resolve("live")).resolve("journal");
        this.mistake = mistake;
    }

    @Override
    public List<Note> open() throws IOException {
        String[] fields = lastLine(journal);
        value =
                Long.parseLong(
                        (mistake == Mistake.TWO_FILES
                                        ? lastLine(directory.resolve("value"))
                                        : fields)
                                [0]);
        committed = value;
        cached = 0;
        notes.clear();
        for (int i = 1; i < fields.length; i += 2) {
            long key = Long.parseLong(fields[i]);
            notes.put(key, new Note(key, Payload.wrap(HexFormat.of().parseHex(fields[i + 1]))));
        }
        return mistake == Mistake.NO_NOTES ? List.of() : List.copyOf(notes.values());
    }

    @Override
    public boolean hasExistingData() {
        return false;
    }

    /** Returns the fields of the last line that is complete. */
    private static String[] lastLine(Path file) throws IOException {
        List<String> lines = Files.exists(file) ? Files.readAllLines(file) : List.of();
        return lines.stream()
                .filter(line -> line.endsWith(";"))
                .reduce("0", (older, newer) -> newer)
                .replace(";", "")
                .split(" ", -1);
    }

    private void append(Path file, long stored) {
        StringBuilder line = new StringBuilder("\n" + stored);
        notes.forEach(
                (key, note) ->
                        line.append(
                                " "
                                        + key
                                        + " "
                                        + HexFormat.of().formatHex(note.value().toByteArray())));
        try {
            Files.writeString(
                    file, line + ";", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void appendIf(Mistake planted, long stored) {
        if (mistake == planted) {
            append(journal, stored);
        }
    }

    @Override
    public Payload apply(Command command) {
        value =
                (mistake == Mistake.APPLY_MISSES_BATCH ? committed : value)
                        + command.payload().asLong();
        cached = value;
        appendIf(Mistake.STORES_IN_APPLY, value);
        return Payload.of(value);
    }

    @Override
    public Payload query(Payload query) {
        return Payload.of(
                switch (mistake) {
                    case QUERY_MISSES_BATCH -> committed;
                    case CONSTANT_ANSWER -> 0;
                    default -> value;
                });
    }

    @Override
    public ScheduledCommand<Payload> nextScheduledPayload() {
        return mistake == Mistake.OPEN_FORGETS_TIMER
                ? ScheduledCommand.at(cached, Payload.of(1))
                : null;
    }

    @Override
    public OptionalLong stateHash() {
        return mistake == Mistake.OPEN_FORGETS_HASH
                ? OptionalLong.of(cached)
                : OptionalLong.empty();
    }

    @Override
    public StateHasher stateHasher() {
        if (mistake != Mistake.OPEN_FORGETS_HASHER) {
            return null;
        }
        return new StateHasher() {
            @Override
            public long scheme() {
                return 1;
            }

            @Override
            public LongSupplier capture() {
                long hash = cached;
                return () -> hash;
            }
        };
    }

    @Override
    public synchronized void commit(List<Note> changes) {
        if (mistake == Mistake.SKIPS_EMPTY_BATCH && value == committed) {
            return;
        }
        appendIf(Mistake.STATE_BEFORE_NOTES, value);
        for (Note note : changes) {
            if (note.value() != null) {
                notes.put(note.key(), note);
            } else if (mistake != Mistake.KEEPS_REMOVED_NOTES) {
                notes.remove(note.key());
            }
        }
        appendIf(Mistake.NOTES_BEFORE_STATE, committed);
        if (mistake == Mistake.TWO_FILES) {
            append(directory.resolve("value"), value);
        }
        if (mistake != Mistake.WRITES_ONLY_AT_CLOSE) {
            append(journal, value);
        }
        committed = value;
    }

    /** Waits for a running commit, as many stores do. No test here loses the page cache. */
    @Override
    public synchronized void sync() {}

    @Override
    public void clear() {
        if (mistake != Mistake.CLEAR_KEEPS_NOTES) {
            notes.clear();
        }
        value = 0;
        commit(List.of());
    }

    @Override
    public OptionalLong stateBytes() {
        return OptionalLong.of(journal.toFile().length());
    }

    @Override
    public Path checkpointDirectory() {
        return directory.resolve("checkpoints");
    }

    @Override
    public void checkpoint(Path target) throws IOException {
        Path file = Files.createDirectory(target).resolve("journal");
        if (mistake == Mistake.LINKS_LIVE_FILE) {
            Files.createLink(file, journal);
        } else {
            append(file, committed);
        }
    }

    @Override
    public SnapshotSource snapshot() {
        return mistake == Mistake.LIVE_DIRECTORY
                ? FileSnapshot.of(journal.getParent())
                : CheckpointStateMachine.super.snapshot();
    }

    @Override
    public void restoreCheckpoint(Path source) throws IOException {
        value =
                (mistake == Mistake.RESTORE_MERGES ? value : 0)
                        + Long.parseLong(lastLine(source.resolve("journal"))[0]);
        appendIf(Mistake.EARLY_SWITCH, value);
    }

    @Override
    public void close() {
        appendIf(Mistake.WRITES_ONLY_AT_CLOSE, committed);
        isClosed = true;
    }
}
