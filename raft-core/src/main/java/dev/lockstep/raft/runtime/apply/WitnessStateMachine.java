package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;

/** The placeholder state machine of a witness, whose snapshots hold no application state. */
public enum WitnessStateMachine implements StateMachine {
    INSTANCE;

    @Override
    public Payload apply(Command command) {
        throw new IllegalStateException("a witness has no state and cannot apply commands");
    }

    @Override
    public Payload query(Payload question) {
        throw new IllegalStateException("a witness has no state and cannot answer queries");
    }

    @Override
    public SnapshotSource snapshot() {
        return out -> {};
    }

    @Override
    public void restore(DataInputStream in) {}
}
