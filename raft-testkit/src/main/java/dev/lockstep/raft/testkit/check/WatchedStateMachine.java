package dev.lockstep.raft.testkit.check;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.CommandSchema;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.PreparedQuery;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateHasher;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.diagnosis.Output;
import dev.lockstep.raft.testkit.safety.GroupRecord;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Checks a state machine's commands, results and events against those of the other replicas. */
final class WatchedStateMachine implements StateMachine {
    private final SafetyChecker checker;
    private final GroupRecord record;
    private final NodeId node;
    private final StateMachine machine;

    WatchedStateMachine(
            SafetyChecker checker, GroupRecord record, NodeId node, StateMachine machine) {
        this.checker = checker;
        this.record = record;
        this.node = node;
        this.machine = machine;
    }

    @Override
    public Payload apply(Command command) {
        return apply(command, EventSink.DISCARD);
    }

    @Override
    public Payload apply(Command command, EventSink events) {
        checker.breachIfAny(record.applied(node, command));
        Output output = Output.of(machine, command, events);
        checker.breachIfAny(record.answered(node, command.position(), output));
        return output.result();
    }

    @Override
    public @Nullable StateHasher stateHasher() {
        return machine.stateHasher();
    }

    @Override
    public OptionalLong stateHash() {
        return machine.stateHash();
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
        long applied = record.appliedBy(node);
        SnapshotSource source = machine.snapshot();
        return new SnapshotSource() {
            @Override
            public void writeTo(DataOutputStream out) throws IOException {
                out.writeLong(applied);
                source.writeTo(out);
            }

            @Override
            public void close() {
                source.close();
            }
        };
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        checker.breachIfAny(record.restored(node, in.readLong()));
        machine.restore(in);
    }
}
