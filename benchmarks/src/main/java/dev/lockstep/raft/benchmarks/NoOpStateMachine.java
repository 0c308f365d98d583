package dev.lockstep.raft.benchmarks;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;

/** A state machine that does nothing, so that only the library is measured. */
public final class NoOpStateMachine implements StateMachine {
    @Override
    public Payload apply(Command command) {
        return Payload.EMPTY;
    }

    @Override
    public Payload query(Payload query) {
        return Payload.EMPTY;
    }

    @Override
    public SnapshotSource snapshot() {
        return out -> {};
    }

    @Override
    public void restore(DataInputStream in) {}
}
