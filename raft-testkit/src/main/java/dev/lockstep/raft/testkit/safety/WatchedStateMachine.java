package dev.lockstep.raft.testkit.safety;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.PreparedQuery;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.diagnosis.Output;
import dev.lockstep.raft.testkit.machine.TransparentMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Checks a state machine's commands, results and events against those of the other replicas. */
class WatchedStateMachine extends TransparentMachine {
    private final SafetyChecker checker;
    private final GroupRecord record;
    private final NodeId node;

    WatchedStateMachine(
            SafetyChecker checker, GroupRecord record, NodeId node, StateMachine machine) {
        super(machine);
        this.checker = checker;
        this.record = record;
        this.node = node;
    }

    /** Encodes at once, to compare the result. A failure is left for the replica that responds. */
    @Override
    public Supplier<Payload> applyLazily(Command command, EventSink events) {
        checker.breachIfAny(record.applied(node, command));
        AtomicReference<@Nullable RuntimeException> failure = new AtomicReference<>();
        Output output =
                Output.of(sink -> encode(super.applyLazily(command, sink), failure), events);
        checker.breachIfAny(
                record.answered(node, command.position(), output, checker.comparesResults()));
        return () -> {
            RuntimeException thrown = failure.get();
            if (thrown != null) {
                throw thrown;
            }
            return output.result();
        };
    }

    private static Payload encode(
            Supplier<Payload> encoder, AtomicReference<@Nullable RuntimeException> failure) {
        try {
            return encoder.get();
        } catch (RuntimeException e) {
            failure.set(e);
            return Payload.EMPTY;
        }
    }

    /** A host calls this for every read, before {@link #query}. */
    @Override
    public @Nullable PreparedQuery<Payload> prepareQuery(Payload query) {
        record.queried(query);
        return super.prepareQuery(query);
    }

    @Override
    public SnapshotSource snapshot() {
        long applied = record.appliedBy(node);
        SnapshotSource source = super.snapshot();
        String refusal = checker.refusalOf(source);
        return new SnapshotSource() {
            @Override
            public void writeTo(DataOutputStream out) throws IOException {
                if (refusal != null) {
                    throw new IOException(refusal);
                }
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
        super.restore(in);
    }
}
