package dev.lockstep.raft.testkit.upgrade;

import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.plugin.Wrappers;
import dev.lockstep.raft.runtime.request.UntrustedInput;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.ComparableState;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.FileSnapshot;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateHasher;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.diagnosis.Output;
import dev.lockstep.raft.testkit.diagnosis.Values;
import dev.lockstep.raft.testkit.machine.OwnedMachines;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/** Drives one instance of a state machine, and reports its exceptions as failed assertions. */
final class Replica implements AutoCloseable {
    // Results can contain positions and timestamps, so existing recordings depend on these values.
    private static final long TERM = 1;
    private static final long START_MILLIS = 1_700_000_000_000L;
    private static final long STEP_MILLIS = 1000;

    private final OwnedMachines owner;
    private final StateMachine machine;
    private long index;

    Replica(OwnedMachines owner) {
        this.owner = owner;
        this.machine = owner.get();
        if (machine instanceof DurableStateMachine durable) {
            call(
                    "open()",
                    () -> {
                        durable.open();
                        durable.checkData();
                        return durable;
                    });
        }
    }

    StateMachine machine() {
        return machine;
    }

    /** Returns the index of the last command. */
    long index() {
        return index;
    }

    Output apply(Payload payload) {
        long next = index + 1;
        return apply(
                new Command(
                        new LogPosition(TERM, next), START_MILLIS + next * STEP_MILLIS, payload));
    }

    Output apply(Command command) {
        index = command.position().index();
        return call(
                Values.command(command),
                () -> {
                    Output output = Output.of(machine, command, EventSink.DISCARD);
                    commit();
                    return output;
                });
    }

    Output query(Payload query) {
        return call(
                "query " + Values.show(query),
                () -> new Output(UntrustedInput.decode(() -> machine.query(query)), List.of()));
    }

    /** Returns the hashes that the state machine offers, which may be none. */
    List<Long> hashes() {
        return call(
                "the state hash",
                () -> {
                    List<Long> hashes = new ArrayList<>();
                    machine.stateHash().ifPresent(hashes::add);
                    StateHasher hasher = machine.stateHasher();
                    if (hasher != null && hasher.scheme() != 0) { // 0 repeats stateHash()
                        hashes.add(hasher.capture().getAsLong());
                    }
                    return hashes;
                });
    }

    boolean isDurable() {
        return machine instanceof DurableStateMachine;
    }

    /** Returns whether two instances can be compared without their snapshots. */
    boolean comparesItself() {
        return Wrappers.has(machine, ComparableState.class) || !hashes().isEmpty();
    }

    /** Returns whether a snapshot consists of a store's files, which vary for equal states. */
    boolean snapshotHoldsFiles() {
        return machine instanceof CheckpointStateMachine
                || (isDurable()
                        && call(
                                "snapshot()",
                                () -> {
                                    SnapshotSource source = machine.snapshot();
                                    source.close();
                                    return source instanceof FileSnapshot;
                                }));
    }

    Payload snapshot() {
        return call(
                "snapshot()",
                () -> {
                    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
                    SnapshotSource source = machine.snapshot();
                    try {
                        source.writeTo(new DataOutputStream(bytes));
                    } finally {
                        source.close();
                    }
                    return Payload.wrap(bytes.toByteArray());
                });
    }

    void restore(Payload snapshot, long snapshotIndex) {
        index = snapshotIndex;
        call(
                "restore()",
                () -> {
                    machine.restore(
                            new DataInputStream(new ByteArrayInputStream(snapshot.toByteArray())));
                    if (machine instanceof DurableStateMachine durable) {
                        durable.checkData();
                    }
                    commit();
                    return machine;
                });
    }

    @Override
    public void close() {
        owner.release(machine);
    }

    void commit() throws IOException {
        if (machine instanceof DurableStateMachine durable) {
            durable.commit(List.of());
        }
    }

    static <T> T call(String name, Callable<T> method) {
        try {
            return method.call();
        } catch (Exception e) {
            throw new AssertionError(name + " threw " + e, e);
        }
    }
}
