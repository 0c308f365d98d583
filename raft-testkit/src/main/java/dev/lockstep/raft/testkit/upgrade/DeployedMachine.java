package dev.lockstep.raft.testkit.upgrade;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.diagnosis.Output;
import dev.lockstep.raft.testkit.diagnosis.StateComparison;
import dev.lockstep.raft.testkit.diagnosis.Subject;
import dev.lockstep.raft.testkit.machine.ForwardingMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;

/** The state machine of one host in a {@link RollingDeploy}. It reports to the {@link Baseline}. */
final class DeployedMachine extends ForwardingMachine {
    private final Release release;
    private final Baseline baseline;
    private final StateMachine machine;
    private long lastIndex;

    DeployedMachine(Release release, Baseline baseline) {
        this.release = release;
        this.baseline = baseline;
        // The subject opens and commits a durable state machine, whose store is never reopened.
        this.machine = new Subject(release.factory(), StateComparison.NONE).newMachine();
    }

    Release release() {
        return release;
    }

    /** Returns the index of the last command that the state reflects. */
    long lastIndex() {
        return lastIndex;
    }

    @Override
    protected StateMachine delegate() {
        return machine;
    }

    /** Yields the baseline's output, so that it, and not the cluster, judges a difference. */
    @Override
    public Payload apply(Command command, EventSink events) {
        Output output =
                baseline.check(release, command, Output.of(machine, command, EventSink.DISCARD));
        lastIndex = command.position().index();
        output.events().forEach(event -> events.publish(event.topic(), event.data()));
        return output.result();
    }

    @Override
    public SnapshotSource snapshot() {
        long index = lastIndex;
        SnapshotSource source = machine.snapshot();
        return new SnapshotSource() {
            @Override
            public void writeTo(DataOutputStream out) throws IOException {
                out.writeLong(index);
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
        lastIndex = in.readLong();
        machine.restore(in);
    }
}
