package dev.lockstep.raft.testkit.upgrade;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.apply.StoreNotes;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.diagnosis.Output;
import dev.lockstep.raft.testkit.diagnosis.Values;
import dev.lockstep.raft.testkit.machine.ForwardingMachine;
import dev.lockstep.raft.testkit.machine.TransparentMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one host in a {@link RollingDeploy}. It reports to the {@link Baseline}.
 *
 * <p>A release's supplier creates empty stores, so a restart {@linkplain #takeOver copies} the
 * stopped instance's store. The notes are kept here, because a restore discards them.
 */
final class DeployedMachine extends TransparentMachine {
    private final Release release;
    private final Baseline baseline;
    private final Replica replica;
    private final Map<Long, Note> notes = new TreeMap<>();
    private long lastIndex;

    DeployedMachine(Release release, Baseline baseline) {
        this(release, baseline, release.newReplica());
    }

    private DeployedMachine(Release release, Baseline baseline, Replica replica) {
        super(replica.machine());
        this.release = release;
        this.baseline = baseline;
        this.replica = replica;
    }

    Release release() {
        return release;
    }

    Replica replica() {
        return replica;
    }

    /** Returns an index up to which the state reflects the commands, and no later one. */
    long lastIndex() {
        return lastIndex;
    }

    /**
     * Returns what the host runs. Unless both releases are durable, no store survives a restart, so
     * the host must not see one.
     */
    StateMachine forHost() {
        if (baseline.keepsStores() || !replica.isDurable()) {
            return view();
        }
        return new ForwardingMachine() {
            @Override
            protected StateMachine delegate() {
                return DeployedMachine.this;
            }
        };
    }

    /** Continues with the store, if any, of the instance that its host ran before. */
    void takeOver(DeployedMachine stopped) {
        if (baseline.keepsStores()) {
            replica.restore(stopped.replica.snapshot(), stopped.lastIndex);
            notes.putAll(stopped.notes);
            lastIndex = stopped.lastIndex;
        }
    }

    /** Yields the baseline's output, so that it, and not the cluster, judges a difference. */
    @Override
    public Supplier<Payload> applyLazily(Command command, EventSink events) {
        Output actual =
                Replica.call(
                        "apply() of " + Values.command(command),
                        () -> {
                            Output own = Output.of(delegate(), command, EventSink.DISCARD);
                            if (!baseline.keepsStores()) {
                                replica.commit();
                            }
                            return own;
                        });
        Output output = baseline.check(release, command, actual);
        lastIndex = command.position().index();
        output.events().forEach(event -> events.publish(event.topic(), event.data()));
        return output::result;
    }

    /** Leaves out a command that would end the rollback. */
    @Override
    public @Nullable Payload enablingPayload() {
        Payload command = super.enablingPayload();
        return command != null && baseline.isKnownToPrevious(command) ? command : null;
    }

    @Override
    public List<Note> open() {
        return List.copyOf(notes.values());
    }

    @Override
    public void commit(List<Note> changes) throws IOException {
        super.commit(List.of());
        changes.forEach(note -> notes.put(note.key(), note));
        notes.values().removeIf(note -> note.value() == null);
        lastIndex = StoreNotes.indexIn(changes);
    }

    @Override
    public void clear() throws IOException {
        super.clear();
        notes.clear();
        lastIndex = 0;
    }

    /** Prefixes the index, unless the commit after a restore will tell it. */
    @Override
    public SnapshotSource snapshot() {
        long index = lastIndex;
        SnapshotSource source = super.snapshot();
        if (baseline.keepsStores()) {
            return source;
        }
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
        if (baseline.keepsStores()) {
            super.restore(in);
        } else {
            lastIndex = in.readLong();
            super.restore(in);
            replica.commit();
        }
    }

    /**
     * Takes a checkpoint. A host sees checkpoints only if stores are kept, and then no index is
     * added.
     */
    @Override
    public void checkpoint(Path target) throws IOException {
        super.checkpoint(target);
    }

    @Override
    public void restoreCheckpoint(Path source) throws IOException {
        super.restoreCheckpoint(source);
    }
}
