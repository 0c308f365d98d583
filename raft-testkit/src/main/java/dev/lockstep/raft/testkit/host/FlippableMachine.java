package dev.lockstep.raft.testkit.host;

import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.machine.TransparentMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.OptionalLong;

/** Simulates silent memory corruption: a flipped bit changes the state hash but no result. */
final class FlippableMachine extends TransparentMachine {
    private final StateMachine machine;
    private long flipped;

    FlippableMachine(StateMachine machine) {
        this.machine = machine;
    }

    /** Returns the state machine that the application created. */
    StateMachine unwrap() {
        return machine instanceof StoredMachine stored ? stored.unwrap() : machine;
    }

    void flip(long bits) {
        flipped ^= bits;
    }

    boolean isFlipped() {
        return flipped != 0;
    }

    @Override
    protected StateMachine delegate() {
        return machine;
    }

    @Override
    public OptionalLong stateHash() {
        OptionalLong hash = machine.stateHash();
        return hash.isPresent() ? OptionalLong.of(hash.getAsLong() ^ flipped) : hash;
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        machine.restore(in);
        flipped = 0;
    }

    @Override
    public void restoreCheckpoint(Path source) throws IOException {
        super.restoreCheckpoint(source);
        flipped = 0;
    }
}
