package dev.lockstep.raft.testkit.host;

import dev.lockstep.raft.spi.StateHasher;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.machine.TransparentMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Simulates silent memory corruption: a flipped bit changes the state hash but no result. */
final class FlippableMachine extends TransparentMachine {
    private long flipped;

    FlippableMachine(StateMachine machine) {
        super(machine);
    }

    /** Returns the state machine that the application created. */
    StateMachine unwrap() {
        return delegate() instanceof StoredMachine stored ? stored.unwrap() : delegate();
    }

    void flip(long bits) {
        flipped ^= bits;
    }

    boolean isFlipped() {
        return flipped != 0;
    }

    @Override
    public OptionalLong stateHash() {
        OptionalLong hash = super.stateHash();
        return hash.isPresent() ? OptionalLong.of(hash.getAsLong() ^ flipped) : hash;
    }

    /** Returns the hasher, whose result a flip does not change. */
    @Override
    public @Nullable StateHasher stateHasher() {
        return super.stateHasher();
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        super.restore(in);
        flipped = 0;
    }

    @Override
    public void restoreCheckpoint(Path source) throws IOException {
        super.restoreCheckpoint(source);
        flipped = 0;
    }
}
