package dev.lockstep.raft.testkit.host;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.CommandSchema;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.PreparedQuery;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateHasher;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Simulates silent memory corruption: a flipped bit changes the state hash but no result. */
class FlippableMachine implements StateMachine {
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
    public Payload apply(Command command) {
        return apply(command, EventSink.DISCARD);
    }

    @Override
    public Payload apply(Command command, EventSink events) {
        return machine.apply(command, events);
    }

    @Override
    public @Nullable StateHasher stateHasher() {
        return machine.stateHasher();
    }

    @Override
    public OptionalLong stateHash() {
        OptionalLong hash = machine.stateHash();
        return hash.isPresent() ? OptionalLong.of(hash.getAsLong() ^ flipped) : hash;
    }

    @Override
    public void validateProposal(Payload command) {
        machine.validateProposal(command);
    }

    @Override
    public @Nullable CommandSchema commandSchema() {
        return machine.commandSchema();
    }

    @Override
    public @Nullable ScheduledCommand<Payload> nextScheduledPayload() {
        return machine.nextScheduledPayload();
    }

    @Override
    public boolean isUpkeep(Payload command) {
        return machine.isUpkeep(command);
    }

    @Override
    public boolean isEssential(Payload command) {
        return machine.isEssential(command);
    }

    @Override
    public Payload query(Payload question) {
        return machine.query(question);
    }

    @Override
    public @Nullable PreparedQuery<Payload> prepareQuery(Payload query) {
        return machine.prepareQuery(query);
    }

    @Override
    public SnapshotSource snapshot() {
        return machine.snapshot();
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        machine.restore(in);
        flipped = 0;
    }
}
