package dev.lockstep.compatibility;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;

/** Counts its commands. */
final class Counter implements StateMachine {
    static final String GROUP = "counter";

    private long count;

    @Override
    public Payload apply(Command command) {
        return Payload.of(Long.toString(++count));
    }

    @Override
    public Payload query(Payload query) {
        return Payload.of(Long.toString(count));
    }

    @Override
    public SnapshotSource snapshot() {
        long saved = count;
        return out -> out.writeLong(saved);
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        count = in.readLong();
    }
}
