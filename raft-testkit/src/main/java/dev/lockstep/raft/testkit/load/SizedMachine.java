package dev.lockstep.raft.testkit.load;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A state machine with the size and the costs of a {@link LoadPlan}. Its state starts at half the
 * planned size and grows by each command until it reaches that size.
 *
 * <p>{@code VirtualTime.sleep} suspends a task of an apply or snapshot loop while other loops
 * continue. Such a task borrows a thread for its stack. Only one thread runs at a time, so the run
 * stays deterministic.
 */
final class SizedMachine implements StateMachine {
    /** Apply costs are added up to this before sleeping, because each sleep switches threads. */
    private static final long MIN_SLEEP_NANOS = 10 * LoadPlan.MILLI;

    private final VirtualTime time;
    private final LoadPlan plan;
    private long stateBytes;
    private long owedNanos;
    private boolean pauseDue;
    private final List<Restore> restores = new ArrayList<>();

    /** The start time and the nominal size of one call to {@link #restore}. */
    record Restore(long atNanos, long bytes) {}

    SizedMachine(VirtualTime time, LoadPlan plan) {
        this.time = time;
        this.plan = plan;
        this.stateBytes = plan.stateBytes() / 2;
    }

    /** Makes the next call to {@link #snapshot} take the planned pause. */
    void slowDownNextSnapshot() {
        pauseDue = true;
    }

    List<Restore> restores() {
        return restores;
    }

    @Override
    public Payload apply(Command command) {
        long bytes = (long) command.payload().size() * plan.scale();
        stateBytes = Math.min(plan.stateBytes(), stateBytes + bytes);
        owedNanos += plan.applyNanos();
        if (owedNanos >= MIN_SLEEP_NANOS) {
            time.sleep(owedNanos);
            owedNanos = 0;
        }
        return Payload.of(stateBytes);
    }

    @Override
    public Payload query(Payload query) {
        return Payload.of(stateBytes);
    }

    @Override
    public SnapshotSource snapshot() {
        long bytes = stateBytes;
        if (pauseDue) {
            pauseDue = false;
            time.sleep(plan.snapshotPauseNanos());
        }
        return out -> {
            time.sleep(plan.serializeNanos(bytes));
            out.writeLong(bytes);
            out.write(new byte[plan.scaled(bytes)]);
        };
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        stateBytes = in.readLong();
        in.skipNBytes(plan.scaled(stateBytes));
        restores.add(new Restore(time.now(), stateBytes));
        time.sleep(plan.serializeNanos(stateBytes));
    }
}
