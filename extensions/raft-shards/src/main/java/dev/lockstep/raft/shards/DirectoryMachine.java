package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * The directory's state machine. Layouts are planned by their proposer, so a release can change the
 * planner without making replicas diverge.
 */
final class DirectoryMachine implements StateMachine {
    static final Payload APPLIED = Payload.of(1);
    private static final Payload OUTDATED = Payload.of(0);

    private final int configuredCount;
    private final Runnable onChange;

    /** The commands that this host is proposing. Remote clients can reach the group too. */
    private final Queue<Payload> own = new ConcurrentLinkedQueue<>();

    private volatile @Nullable DirectoryState state;

    DirectoryMachine(int configuredCount, Runnable onChange) {
        this.configuredCount = configuredCount;
        this.onChange = onChange;
    }

    /** Returns the applied state, or null before the set's creation. Thread-safe. */
    @Nullable DirectoryState state() {
        return state;
    }

    CompletableFuture<Payload> propose(RaftGroup group, Payload command) {
        own.add(command);
        return group.propose(command).whenComplete((result, cause) -> own.remove(command));
    }

    @Override
    public void validateProposal(Payload command) {
        if (!own.contains(command)) {
            throw new IllegalArgumentException(
                    "a shard directory takes no commands from applications; call Shards.setHosts");
        }
    }

    @Override
    public Payload apply(Command command) {
        DirectoryState before = state;
        try (DataInputStream in =
                new DataInputStream(new ByteArrayInputStream(command.payload().toByteArray()))) {
            int type = in.readUnsignedByte();
            if (type == DirectoryFormat.SET_LAYOUT) {
                Layout next = DirectoryFormat.readLayout(in);
                if (next.version() != (before == null ? 1 : before.layout().version() + 1)) {
                    return OUTDATED;
                }
                state = before == null ? DirectoryState.created(next) : before.with(next);
            } else if (type != DirectoryFormat.REPORT) {
                throw new IOException("command type " + type + " is of a later release");
            } else if (before != null) {
                state = before.with(DirectoryFormat.readReports(in));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        onChange.run();
        return APPLIED;
    }

    /** A leader announces the commit of a command with an event at once, not with a heartbeat. */
    @Override
    public Payload apply(Command command, EventSink events) {
        events.publish("changed", Payload.EMPTY);
        return apply(command);
    }

    /**
     * Returns the shard count. Clients need it even from a replica that restarted without a quorum
     * and has applied nothing.
     */
    @Override
    public Payload query(Payload query) {
        DirectoryState now = state;
        return Payload.of(now == null ? configuredCount : now.count());
    }

    @Override
    public SnapshotSource snapshot() {
        DirectoryState captured = state;
        return out -> DirectoryFormat.writeState(captured, out);
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        state = DirectoryFormat.readState(in);
        onChange.run();
    }
}
