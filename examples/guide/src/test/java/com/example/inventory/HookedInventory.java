package com.example.inventory;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.function.Consumer;

/** A {@link TextInventory} whose commands a test can delay or fail. */
final class HookedInventory implements StateMachine {
    private final TextInventory stock = new TextInventory();
    private final Consumer<Command> beforeApply;

    HookedInventory(Consumer<Command> beforeApply) {
        this.beforeApply = beforeApply;
    }

    @Override
    public Payload apply(Command command) {
        beforeApply.accept(command);
        return stock.apply(command);
    }

    @Override
    public OptionalLong stateHash() {
        return stock.stateHash();
    }

    @Override
    public Payload query(Payload item) {
        return stock.query(item);
    }

    @Override
    public SnapshotSource snapshot() {
        return stock.snapshot();
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        stock.restore(in);
    }
}
