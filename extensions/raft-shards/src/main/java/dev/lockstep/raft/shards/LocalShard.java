package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.StateMachine;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An open replica of a shard, and its state machine. */
final class LocalShard {
    private static final Logger LOG = LoggerFactory.getLogger(LocalShard.class);

    /** Why a replica was opened. */
    enum Origin {
        STORED,
        FOUNDER,
        RECEIVER
    }

    final int number;
    final Origin origin;
    final RaftGroup group;
    final Mover mover;
    final CompletableFuture<Void> stopped;
    private final StateMachine machine;
    private boolean machineClosed;

    /** Whether it is being closed and deleted. Only the loop sets it. */
    volatile boolean leaving;

    /** Whether its store existed before it was opened, and so may hold more than its log. */
    final boolean foundStore;

    LocalShard(
            int number,
            Origin origin,
            boolean foundStore,
            RaftGroup group,
            StateMachine machine,
            ControlLoop loop) {
        this.number = number;
        this.origin = origin;
        this.foundStore = foundStore;
        this.group = group;
        this.machine = machine;
        mover = new Mover(group, loop);
        stopped = group.stopped();
        if (origin == Origin.RECEIVER) {
            // A read makes the leader send heartbeats, and the reply says that this one is ready.
            var unused = group.awaitReady().thenCompose(_ -> group.awaitReady());
        }
    }

    String name() {
        return group.id().name();
    }

    /** Returns whether this replica runs, and needs the leader to make it a voter. */
    boolean awaitsVote() {
        GroupStatus status = group.status();
        ReplicaId self = group.localReplica().orElse(null);
        Configuration known = status.configuration();
        if (leaving || status.role() == Role.HALTED) {
            return false;
        }
        if (self == null || known == null) { // a stored one may be loading, or awaiting a restore
            return origin == Origin.RECEIVER;
        }
        return (origin == Origin.RECEIVER || status.role() != Role.FOUNDING)
                && !known.membership().isVoter(self);
    }

    /**
     * Returns whether this replica has no vote and cannot catch up: it knows no leader, has been
     * sent nothing, or is of another history. A learner that a restore or a replacement has made
     * stands for a voter, and is never spare.
     */
    boolean isSpare() {
        GroupStatus status = group.status();
        Fault fault = status.fault();
        if (leaving || metAnotherHistory(status)) {
            return true;
        }
        // A node that returns to a shard finds its former incarnation in the bootstrap record.
        if (fault != null && fault.code() != Fault.Code.AMNESIA) {
            return false;
        }
        ReplicaId self = group.localReplica().orElse(null);
        Configuration known = status.configuration();
        if (self == null || known == null) {
            return origin == Origin.RECEIVER || (self != null && group.history().isEmpty());
        }
        return awaitsVote()
                && !known.membership().joining().contains(self)
                && (status.lastIndex() == 0
                        ? !known.membership().contains(self)
                        : status.leader() == null);
    }

    private static boolean metAnotherHistory(GroupStatus status) {
        Fault fault = status.fault();
        return status.role() == Role.HALTED
                && fault != null
                && fault.code() == Fault.Code.FOUNDING_MISMATCH;
    }

    /**
     * Returns whether a replica has halted on meeting another history before it received any entry
     * or snapshot. One that failed to load has no configuration, and may hold anything.
     */
    static boolean isEmptyLeftover(RaftGroup group) {
        GroupStatus status = group.status();
        Configuration known = status.configuration();
        return metAnotherHistory(status)
                && status.lastIndex() == 0
                && status.snapshot() == 0
                && known != null
                && group.localReplica()
                        .filter(self -> !known.membership().contains(self))
                        .isPresent();
    }

    boolean isFailing() {
        GroupStatus status = group.status();
        return !leaving && (status.role() == Role.HALTED || status.diskFull() != null);
    }

    /**
     * Returns whether a leader has reported a committed configuration that omits this node, and
     * that this replica's log cannot contradict. That covers the replicas for which {@link
     * RaftGroup#isRemoved} stays false: those that have halted, or were never added.
     */
    boolean isOmittedBy(Report report) {
        GroupStatus status = group.status();
        Configuration known = status.configuration();
        UUID history = group.history().orElse(null);
        if (report.lists(status.node()) || status.role() == Role.LEADER) {
            return false;
        }
        if (known == null || history == null) {
            return origin == Origin.RECEIVER && status.role() != Role.HALTED;
        }
        return history.equals(report.history())
                && report.index() >= known.index()
                && (status.role() == Role.HALTED
                        || group.localReplica().filter(known.membership()::contains).isEmpty());
    }

    /** Closes the state machine once the closed host no longer calls it. */
    void closeMachineWhenIdle() {
        var unused =
                stopped.whenComplete(
                        (none, error) -> {
                            RaftException cause = error == null ? null : RaftException.in(error);
                            // Without a cause, the failure means that the machine still runs.
                            if (error == null || (cause != null && cause.getCause() != null)) {
                                closeMachine();
                            }
                        });
    }

    synchronized void closeMachine() {
        if (!machineClosed) {
            machineClosed = true;
            close(machine);
        }
    }

    static void close(StateMachine machine) {
        if (machine instanceof AutoCloseable closeable) {
            try {
                closeable.close();
            } catch (Exception e) {
                LOG.warn("The state machine of a shard failed to close", e);
            }
        }
    }
}
