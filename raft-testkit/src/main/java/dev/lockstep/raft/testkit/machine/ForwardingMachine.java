package dev.lockstep.raft.testkit.machine;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.QuotaUse;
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
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Passes on only the calls of {@link StateMachine}. Unlike a {@link
 * dev.lockstep.raft.spi.ForwardingStateMachine}, it hides every optional interface of its delegate,
 * and that delegate may change.
 */
public abstract class ForwardingMachine implements StateMachine {
    protected abstract StateMachine delegate();

    @Override
    public final Payload apply(Command command) {
        return apply(command, EventSink.DISCARD);
    }

    @Override
    public Payload apply(Command command, EventSink events) {
        return delegate().apply(command, events);
    }

    @Override
    public @Nullable StateHasher stateHasher() {
        return delegate().stateHasher();
    }

    @Override
    public OptionalLong stateHash() {
        return delegate().stateHash();
    }

    @Override
    public OptionalLong stateHashVersion() {
        return delegate().stateHashVersion();
    }

    @Override
    public void validateProposal(Payload command) {
        delegate().validateProposal(command);
    }

    @Override
    public void validateScheduledPayload(Payload command) {
        delegate().validateScheduledPayload(command);
    }

    @Override
    public @Nullable CommandSchema commandSchema() {
        return delegate().commandSchema();
    }

    @Override
    public @Nullable ScheduledCommand<Payload> nextScheduledPayload() {
        return delegate().nextScheduledPayload();
    }

    @Override
    public @Nullable Payload enablingPayload() {
        return delegate().enablingPayload();
    }

    @Override
    public boolean isUpkeep(Payload command) {
        return delegate().isUpkeep(command);
    }

    @Override
    public boolean isEssential(Payload command) {
        return delegate().isEssential(command);
    }

    @Override
    public Map<String, QuotaUse> quotas() {
        return delegate().quotas();
    }

    @Override
    public Payload query(Payload query) {
        return delegate().query(query);
    }

    @Override
    public @Nullable PreparedQuery<Payload> prepareQuery(Payload query) {
        return delegate().prepareQuery(query);
    }

    @Override
    public SnapshotSource snapshot() {
        return delegate().snapshot();
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        delegate().restore(in);
    }
}
