package dev.lockstep.raft.testkit.host;

import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;

/** A {@link FlippableMachine} that persists its own state. */
final class FlippableDurableMachine extends FlippableMachine implements DurableStateMachine {
    private final DurableStateMachine machine;

    FlippableDurableMachine(DurableStateMachine machine) {
        super(machine);
        this.machine = machine;
    }

    @Override
    public List<Note> open() throws IOException {
        return machine.open();
    }

    @Override
    public boolean hasExistingData() throws IOException {
        return machine.hasExistingData();
    }

    @Override
    public void commit(List<Note> notes) throws IOException {
        machine.commit(notes);
    }

    @Override
    public void sync() throws IOException {
        machine.sync();
    }

    @Override
    public OptionalLong stateBytes() {
        return machine.stateBytes();
    }

    @Override
    public void clear() throws IOException {
        machine.clear();
    }
}
