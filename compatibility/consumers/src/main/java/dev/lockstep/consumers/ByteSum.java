package dev.lockstep.consumers;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;

/** Adds up every byte of every command, so that a lost, repeated or truncated command shows. */
final class ByteSum implements StateMachine {
    private long sum;

    @Override
    public Payload apply(Command command) {
        for (byte value : command.payload().toByteArray()) {
            sum += value;
        }
        return Payload.of(sum);
    }

    @Override
    public Payload query(Payload question) {
        return Payload.of(sum);
    }

    @Override
    public SnapshotSource snapshot() {
        long frozen = sum;
        return out -> out.writeLong(frozen);
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        sum = in.readLong();
    }
}
