package dev.lockstep.raft.node;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.group.OperatorHandle;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.monitor.Participation;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.StateMachine;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.slf4j.Logger;

/**
 * A {@link GroupManager}'s access to its host. The autopilot, {@link HostSettings#sharedMembership}
 * and {@link RaftHost#balanceLeaders} ignore the groups that are opened here. A replica that loses
 * its leader stays ready for one election timeout. A manager that uses no other thread or clock
 * also runs in a simulated cluster. Thread-safe.
 */
public final class ManagedGroups {
    private static final Logger LOG = Loggers.of(ManagedGroups.class);

    private final RaftHost host;
    private final EventLoop loop;
    private final GroupManager manager;

    ManagedGroups(RaftHost host, EventLoop loop, GroupManager manager) {
        this.host = host;
        this.loop = loop;
        this.manager = manager;
    }

    void tellManager() {
        try {
            manager.changed();
        } catch (RuntimeException e) {
            LOG.warn("A group manager threw an exception from changed(), which is ignored", e);
        }
    }

    /** Returns the manager's own loop, whose tasks may block. It closes before the host. */
    public EventLoop loop() {
        return loop;
    }

    /** Returns the host's clock. */
    public Clock clock() {
        return host.runtime.clock();
    }

    /** Returns the host's election timeout. */
    public Duration electionTimeout() {
        return host.runtime.groups().hostOptions().electionTimeout();
    }

    /** Returns the peers to which messages can be sent, sorted. */
    public List<NodeId> connectedPeers() {
        return host.runtime.inspector().connectedPeers();
    }

    /**
     * Opens a replica like {@link RaftHost#open(String, List, StateMachine)}. If this host is not
     * among the initial voters, it never bootstraps the group, and they need not be its peers.
     */
    public RaftGroup open(String group, List<NodeId> initialVoters, StateMachine machine) {
        GroupId id = GroupId.of(group);
        return host.runtime
                .failStop()
                .call(
                        () -> {
                            GroupHandle handle =
                                    host.ownGroups().openManaged(id, initialVoters, machine);
                            handle.view().watchPromotions(this::tellManager);
                            return host.groupOf(handle);
                        });
    }

    /**
     * Transfers a leadership under the rules of {@link RaftHost#balanceLeaders}: only to a healthy
     * voter of the same election priority that is not drained.
     *
     * @return a future that completes as that of {@link RaftGroup#transferLeadership}
     */
    public CompletableFuture<NodeId> offerLeadership(String group, NodeId target) {
        return call(group, operator -> operator.transferIfEligible(target));
    }

    /**
     * Changes a membership like {@link RaftGroup#changeMembers}, but never promotes a learner whose
     * comparison is still running. The call then fails with {@link NotDone} at its timeout.
     */
    public CompletableFuture<Configuration> changeMembers(String group, MembershipChange change) {
        Objects.requireNonNull(change, "change");
        return call(group, operator -> operator.changeMembers(change));
    }

    private <T> CompletableFuture<T> call(
            String group, Function<OperatorHandle, CompletableFuture<T>> request) {
        GroupHandle handle = host.runtime.groups().group(GroupId.of(group));
        return handle == null
                ? ManagedFuture.failed(
                        new NotDone(NotDone.Reason.CLOSED, "group " + group + " is not open"))
                : host.call(() -> request.apply(handle.operator()));
    }

    /**
     * Returns why the local replica cannot write or receive a snapshot, such as for lack of space.
     */
    public Optional<String> copyFailure(String group) {
        return Optional.ofNullable(host.runtime.groups().group(GroupId.of(group)))
                .map(handle -> handle.view().snapshotFailure());
    }

    /**
     * Returns whether the local replica has failed a comparison, or is known to stand for a voter
     * that has lost its data.
     */
    public boolean needsRepair(String group) {
        GroupHandle handle = host.runtime.groups().group(GroupId.of(group));
        return handle != null
                && (handle.view().hasFailedComparison()
                        || handle.view().participation().origin()
                                == Participation.OriginState.LOST);
    }

    /**
     * Returns the form of a future to hand to the application. In a simulated cluster, waiting for
     * it advances time.
     */
    public <T> CompletableFuture<T> expose(CompletableFuture<T> future) {
        return host.workers.call(future::copy);
    }
}
