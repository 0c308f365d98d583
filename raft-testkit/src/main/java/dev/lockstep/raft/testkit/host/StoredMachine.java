package dev.lockstep.raft.testkit.host;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.machine.ForwardingMachine;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Makes an application's state machine durable by recording it in a {@link SimulatedStore}. */
public class StoredMachine extends ForwardingMachine implements DurableStateMachine {
    private final Supplier<StateMachine> application;
    private final SimulatedStore store;
    private StateMachine machine;

    /** The commands applied since the last commit. */
    private final List<Command> commands = new ArrayList<>();

    private @Nullable Payload restored;

    /** The notes of a commit that had no space, and that the host must repeat. */
    private @Nullable List<Note> refused;

    public StoredMachine(Supplier<StateMachine> application, SimulatedStore store) {
        this.application = application;
        this.store = store;
        this.machine = application.get();
    }

    StateMachine unwrap() {
        return machine;
    }

    @Override
    public List<Note> open() throws IOException {
        store.checkSpace("open");
        refused = null;
        machine = application.get();
        store.loadInto(machine);
        return store.notes();
    }

    @Override
    public boolean hasExistingData() {
        return false;
    }

    @Override
    protected StateMachine delegate() {
        return machine;
    }

    @Override
    public Payload apply(Command command, EventSink events) {
        if (refused != null) {
            throw new AssertionError(
                    command.position() + " runs before a refused commit is repeated");
        }
        commands.add(command);
        return machine.apply(command, events);
    }

    @Override
    public void commit(List<Note> notes) throws IOException {
        if (refused != null && !refused.equals(notes)) {
            throw new AssertionError("a refused commit is repeated with other notes");
        }
        refused = List.copyOf(notes);
        store.checkSpace("commit");
        refused = null;
        store.commit(
                new SimulatedStore.Commit(restored, List.copyOf(commands), List.copyOf(notes)));
        restored = null;
        commands.clear();
    }

    @Override
    public void sync() throws IOException {
        store.checkSpace("sync");
        store.sync();
    }

    @Override
    public void clear() throws IOException {
        store.checkSpace("clear");
        machine = application.get();
        store.clear();
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        store.checkSpace("restore");
        store.beginRestore();
        byte[] state = in.readAllBytes();
        machine.restore(new DataInputStream(new ByteArrayInputStream(state)));
        restored = Payload.wrap(state);
    }
}
