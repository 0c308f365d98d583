package dev.lockstep.compatibility;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateHasher;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/** A counter whose comparison a test can delay or fail. */
final class PausingCounter implements StateMachine, StateHasher {
    enum Behavior {
        CORRECT,
        MISCOUNTS,
        PAUSES_IN_APPLY,
        PAUSES_IN_HASH
    }

    private final Behavior behavior;
    private final CompletableFuture<Boolean> resumed = new CompletableFuture<>();
    private long count;

    PausingCounter(Behavior behavior) {
        this.behavior = behavior;
    }

    void resume() {
        resumed.complete(true);
    }

    private void pauseIf(Behavior pausing) {
        if (behavior == pausing) {
            resumed.join();
        }
    }

    @Override
    public Payload apply(Command command) {
        pauseIf(Behavior.PAUSES_IN_APPLY);
        count += behavior == Behavior.MISCOUNTS ? 2 : 1;
        return Payload.of(Long.toString(count));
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

    @Override
    public StateHasher stateHasher() {
        return this;
    }

    @Override
    public long scheme() {
        return 1;
    }

    @Override
    public LongSupplier capture() {
        long captured = count;
        return () -> {
            pauseIf(Behavior.PAUSES_IN_HASH);
            return captured;
        };
    }
}
