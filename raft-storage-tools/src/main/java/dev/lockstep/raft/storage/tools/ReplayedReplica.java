package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.applied.AppliedState;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.model.StateHash;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.runtime.apply.StoreNotes;
import dev.lockstep.raft.runtime.backup.EntryCursor;
import dev.lockstep.raft.runtime.request.UntrustedInput;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.LazyResults;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotReader;
import dev.lockstep.raft.spi.SnapshotSection;
import dev.lockstep.raft.spi.StateHasher;
import dev.lockstep.raft.spi.StateMachine;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A state machine and its sessions at one index of a stored log.
 *
 * <p>A durable store with notes is a replica's own, or a copy that cannot be told from it. It is
 * never cleared, restored or committed: later commands stay in its open batch. Its position is
 * therefore the only start.
 */
final class ReplayedReplica<C, R> implements Closeable {
    private final String name;
    private final ReplaySource source;
    private final Supplier<? extends StateMachine> machines;
    private final Codecs<C, ?, R> codecs;
    private final long committedIndex;

    private @Nullable StateMachine machine;
    private @Nullable StateHasher hasher;
    private AppliedState state = new AppliedState();
    private EntryCursor entries = () -> null;
    private long index;
    private NavigableSet<Long> starts;
    private boolean startsFromStore;
    private boolean hasUncommittedCommands;

    /** False from the start of a change until its end, so that a failure leaves it false. */
    private boolean usable;

    private boolean closed;
    private boolean ownsSource = true;

    ReplayedReplica(
            String name,
            ReplaySource source,
            Supplier<? extends StateMachine> machines,
            Codecs<C, ?, R> codecs) {
        this.name = name;
        this.source = source;
        this.machines = machines;
        this.codecs = codecs;
        this.committedIndex = source.committedIndex();
        this.starts = source.starts();
    }

    /** Returns a replica of the same release in its initial state. It reads no entries. */
    ReplayedReplica<C, R> scratch(String scratchName) {
        var scratch = new ReplayedReplica<>(scratchName, source, machines, codecs);
        scratch.ownsSource = false;
        scratch.createMachine(machine);
        return scratch;
    }

    boolean canReach(long target) {
        return starts.first() <= target && target <= source.lastIndex();
    }

    /** Returns the indexes at which a state can be loaded. */
    NavigableSet<Long> starts() {
        return starts;
    }

    boolean startsFromStore() {
        return startsFromStore;
    }

    /** Returns whether a durable state machine's snapshot would miss applied commands. */
    boolean hasUncommittedCommands() {
        return hasUncommittedCommands;
    }

    ReplaySource source() {
        return source;
    }

    long index() {
        return index;
    }

    StateMachine machine() {
        return Objects.requireNonNull(machine);
    }

    @Nullable StateHasher hasher() {
        return hasher;
    }

    /** Returns the hashes of the log and the sessions, or null before the first entry. */
    @Nullable StateHash libraryHash() {
        return state.index() == 0 ? null : state.hash(OptionalLong.empty());
    }

    boolean isUsable() {
        return usable;
    }

    void checkUsable() {
        checkOpen();
        if (!usable) {
            throw new IllegalStateException(
                    "the replay failed after index "
                            + index
                            + ", so its state is unknown. Call runTo to load it again.");
        }
    }

    private void checkOpen() {
        if (closed) {
            throw new IllegalStateException("the replay of " + name + " is closed");
        }
    }

    /** Rebuilds the state at an index from the latest start at or before it. */
    void reloadAt(long target) throws IOException {
        load(Objects.requireNonNull(starts.floor(target)));
        advanceTo(target);
    }

    void advanceTo(long target) throws IOException {
        while (index < target) {
            ReplayStep<C, R> unused = apply(read());
        }
    }

    /** Continues with the entries of another replica, whose log must include the next one. */
    void follow(ReplaySource other, long target) throws IOException {
        try (EntryCursor borrowed = other.entriesAfter(index)) {
            while (index < target) {
                usable = false;
                ReplayStep<C, R> unused = apply(Objects.requireNonNull(borrowed.next()));
            }
        }
        usable = index > source.lastIndex(); // otherwise its own entries would not continue it
    }

    /** Creates the first state machine, at its store's position or else at the latest start. */
    void open() throws IOException {
        List<Note> notes = replaceMachine();
        if (!notes.isEmpty()) {
            startsFromStore = true;
            resumeStore(notes);
            starts = new TreeSet<>(List.of(index));
        } else if (starts.isEmpty()) {
            throw new RefusedException(
                    "the snapshot in "
                            + name
                            + " holds no state: it refers to the store of a durable state machine,"
                            + " and the log starts only after index "
                            + source.baseIndex()
                            + ". Copy the directory of that store from the same stopped host (for a"
                            + " RocksStateMachine, the one passed to its constructor), and create"
                            + " the state machine on the copy. Replay an online backup instead if the"
                            + " group still serves.");
        } else {
            fillEmptyMachine(starts.last());
        }
    }

    /** Replaces the state machine with a new one at one of the {@link #starts}. */
    void load(long start) throws IOException {
        List<Note> notes = replaceMachine();
        if (notes.isEmpty() && !startsFromStore) {
            fillEmptyMachine(start);
        } else if (!notes.isEmpty() && startsFromStore && StoreNotes.indexIn(notes) == start) {
            resumeStore(notes);
        } else {
            throw new RefusedException(
                    "the supplier returned a state machine with another store than at first. Nothing"
                            + " was changed. Each needs "
                            + (startsFromStore
                                    ? "the same copy of the store."
                                    : "an empty store."));
        }
    }

    /** Returns the notes in the new state machine's store. */
    private List<Note> replaceMachine() throws IOException {
        checkOpen();
        usable = false;
        StateMachine previous = machine;
        release();
        createMachine(previous);
        return machine instanceof DurableStateMachine durable ? durable.open() : List.of();
    }

    private void resumeStore(List<Note> notes) throws IOException {
        state = source.stateOfStore(notes);
        try {
            checkData();
        } catch (IOException | RuntimeException e) {
            throw new IOException(
                    "the state machine cannot read the store of " + name + ": " + e, e);
        }
        startAt(state.index());
    }

    private void fillEmptyMachine(long start) throws IOException {
        if (machine instanceof DurableStateMachine durable) {
            durable.clear(); // an earlier replay leaves state, but no notes
        }
        if (start > 0) {
            restore(source.openSnapshot(start), "the snapshot at index " + start + " in " + name);
        }
        startAt(start);
    }

    private void startAt(long start) throws IOException {
        entries = source.entriesAfter(start);
        index = start;
        usable = true;
    }

    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    private void createMachine(@Nullable StateMachine previous) {
        StateMachine fresh = Objects.requireNonNull(machines.get(), "the supplier returned null");
        if (fresh == previous) {
            throw new IllegalArgumentException(
                    "the supplier returned the same state machine again; it must create a new one");
        }
        machine = fresh;
        StateHasher own = fresh.stateHasher();
        hasher = own == null || own.scheme() == 0 ? null : own; // 0 repeats stateHash()
        hasUncommittedCommands = false;
        state = new AppliedState();
    }

    /** Restores a snapshot file and closes it. Errors call it {@code snapshot}. */
    void restore(InputStream file, String snapshot) throws IOException {
        try (InputStream in = new BufferedInputStream(file)) {
            SnapshotReader reader = new SnapshotReader(in, snapshot);
            if (reader.meta().byReference()) {
                throw new RefusedException(
                        snapshot
                                + " holds no state: it refers to a durable state machine's store.");
            }
            state.restore(Payload.wrap(reader.section(SnapshotSection.REPLICATED).readAllBytes()));
            try {
                machine().restore(new DataInputStream(reader.section(SnapshotSection.APPLICATION)));
                checkData();
            } catch (IOException | RuntimeException e) {
                StorageException damage = reader.damage();
                throw damage != null
                        ? damage
                        : new IOException(
                                "the state machine could not restore " + snapshot + ": " + e, e);
            }
            index = reader.finish().position().index();
        }
        commit();
    }

    /** Reads the next entry, which must exist. The caller passes it to {@link #apply}. */
    Entry read() throws IOException {
        usable = false;
        return Objects.requireNonNull(entries.next(), "the log ends early");
    }

    /** Applies an entry, and returns null if it does not reach the state machine. */
    @Nullable ReplayStep<C, R> apply(Entry entry) throws IOException {
        List<ReplayStep<C, R>> ran = new ArrayList<>(1);
        Payload unused =
                state.apply(
                        entry,
                        command -> {
                            ran.add(run(entry, command));
                            return ran.get(0).encodedResult();
                        });
        commit();
        hasUncommittedCommands |= startsFromStore && !ran.isEmpty();
        index = entry.index();
        usable = true;
        return ran.isEmpty() ? null : ran.get(0);
    }

    private ReplayStep<C, R> run(Entry entry, Payload payload) {
        Command command = new Command(entry.position(), entry.timestampMillis(), payload);
        List<PublishedEvent> events = new ArrayList<>();
        EventSink sink =
                (topic, data) ->
                        events.add(new PublishedEvent(topic, Payload.wrap(data.toByteArray())));
        Payload result = null;
        Throwable encodingFailure = null;
        boolean outer = UntrustedInput.mark(true);
        try {
            if (entry.kind() == EntryKind.COMMAND && machine() instanceof LazyResults lazy) {
                Supplier<Payload> encoder = lazy.applyLazily(command, sink);
                try {
                    result = encoder.get();
                } catch (OutOfMemoryError e) {
                    throw e;
                } catch (Throwable e) {
                    encodingFailure = e; // a host continues too
                }
            } else {
                result = machine().apply(command, sink);
            }
        } catch (OutOfMemoryError e) {
            throw e;
        } catch (Throwable e) {
            throw new ReplayException(
                    "the state machine threw at index "
                            + entry.index()
                            + " of "
                            + name
                            + ", command "
                            + ReplayStep.describe(codecs.commands(), payload)
                            + ": "
                            + e,
                    command,
                    e);
        } finally {
            UntrustedInput.mark(outer);
        }
        return new ReplayStep<>(
                codecs,
                command,
                Objects.requireNonNullElse(result, Payload.EMPTY),
                encodingFailure,
                events,
                entry.index() > committedIndex);
    }

    private void checkData() throws IOException {
        if (machine instanceof DurableStateMachine durable) {
            durable.checkData();
        }
    }

    private void commit() throws IOException {
        if (!startsFromStore && machine instanceof DurableStateMachine durable) {
            durable.commit(List.of());
        }
    }

    private void release() throws IOException {
        entries.close();
        StateMachine old = machine;
        machine = null;
        if (old instanceof AutoCloseable resource) {
            try {
                resource.close();
            } catch (Exception e) {
                throw new IOException("the state machine could not be closed: " + e, e);
            }
        }
    }

    @Override
    public void close() throws IOException {
        if (!closed) {
            closed = true;
            usable = false;
            Closeable owned = ownsSource ? source : () -> {};
            try (owned) {
                release();
            }
        }
    }

    @Override
    public String toString() {
        return name;
    }
}
