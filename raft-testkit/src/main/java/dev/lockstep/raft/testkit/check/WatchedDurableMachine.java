package dev.lockstep.raft.testkit.check;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.testkit.safety.GroupRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * A {@link WatchedStateMachine} for durable state machines. Each commit stores the index of its
 * last command, to check that a restart resumes with the next one.
 */
final class WatchedDurableMachine extends WatchedStateMachine implements DurableStateMachine {
    private static final long OWN_KEY = Long.MAX_VALUE;

    private final GroupRecord record;
    private final NodeId node;
    private final DurableStateMachine machine;

    WatchedDurableMachine(
            SafetyChecker checker, GroupRecord record, NodeId node, DurableStateMachine machine) {
        super(checker, record, node, machine);
        this.record = record;
        this.node = node;
        this.machine = machine;
    }

    @Override
    public List<Note> open() throws IOException {
        List<Note> notes = new ArrayList<>();
        record.restarted(node);
        for (Note note : machine.open()) {
            if (note.key() == OWN_KEY && note.value() != null) {
                record.resumed(node, note.value().asByteBuffer().getLong());
            } else {
                notes.add(note);
            }
        }
        return notes;
    }

    @Override
    public boolean hasExistingData() throws IOException {
        return machine.hasExistingData();
    }

    @Override
    public void commit(List<Note> notes) throws IOException {
        List<Note> all = new ArrayList<>(notes);
        all.add(new Note(OWN_KEY, Payload.of(record.appliedBy(node))));
        machine.commit(all);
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
        record.restarted(node);
        machine.clear();
    }
}
