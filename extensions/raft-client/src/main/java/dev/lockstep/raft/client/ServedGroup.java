package dev.lockstep.raft.client;

import dev.lockstep.raft.client.wire.Address;
import dev.lockstep.raft.client.wire.Response;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.capability.ReservedAttributes;
import dev.lockstep.raft.runtime.group.SessionRelay;
import dev.lockstep.raft.runtime.request.DirectCalls;
import dev.lockstep.raft.runtime.request.KeepAliveMachine;
import dev.lockstep.raft.runtime.request.RestrictedCall;
import dev.lockstep.raft.spi.AccessPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A group as the server found it at the start of a batch of requests. */
record ServedGroup(
        RaftGroup group, SessionRelay sessions, GroupStatus status, @Nullable UUID history) {
    static final String ADDRESS_ATTRIBUTE = ReservedAttributes.CLIENT;
    private static final Logger LOG = LoggerFactory.getLogger(ClientServer.class);

    /** Looks up a group, or throws {@link NotDone}. */
    static ServedGroup find(RaftHost host, String name) {
        RaftGroup group = host.group(name);
        if (group == null) {
            throw new NotDone(
                    NotDone.Reason.CLOSED,
                    "group " + name + " is not open on " + host.identity().node());
        }
        return new ServedGroup(group, relayOf(group), group.status(), group.history().orElse(null));
    }

    /** Returns the sessions of a group that a host has returned. */
    static SessionRelay relayOf(RaftGroup group) {
        return ((SessionRelay.Source) group).sessionRelay();
    }

    /**
     * Starts calls for a remote client. In a coordination group they bypass the host's callback
     * executor, whose tasks may be waiting for a lock that this client holds.
     */
    static <T> T start(RaftGroup group, Supplier<T> calls) {
        return KeepAliveMachine.class.isAssignableFrom(group.stateMachineType())
                ? DirectCalls.start(calls)
                : calls.get();
    }

    /** Starts a proposal within the share of the group's quotas that a client's policies have. */
    <T> CompletableFuture<T> propose(
            List<AccessPolicy> policies, Supplier<CompletableFuture<T>> proposal) {
        return policies.isEmpty()
                ? proposal.get()
                : RestrictedCall.propose(policies, proposal, this::ended);
    }

    /** Only a leader has applied a command by the time that it responds. */
    private void ended(Runnable release, @Nullable Throwable failure) {
        if (failure instanceof NotDone
                || (failure == null && group.status().role() == Role.LEADER)) {
            release.run();
        } else {
            var unused =
                    DirectCalls.start(group::awaitReady).whenComplete((index, e) -> release.run());
        }
    }

    /** Throws if no leader is known. A request that waited here could not move to another host. */
    void requireLeader() {
        if (status.leader() == null) {
            throw new NotDone(
                    NotDone.Reason.NO_LEADER,
                    status.node() + " knows no leader of group " + group.id());
        }
    }

    Response.View describe(RaftHost host) {
        Configuration configuration = status.configuration();
        List<ReplicaId> replicas =
                configuration == null ? List.of() : configuration.membership().replicas();
        List<Address> members = new ArrayList<>();
        boolean isMember = false;
        for (ReplicaId replica : replicas) {
            isMember |= replica.node().equals(status.node()) && !replica.isWitness();
            Address address = addressOf(host, replica.node());
            if (address != null) {
                members.add(address);
            }
        }
        return new Response.View(
                isMember && status.fault() == null && history != null
                        ? state()
                        : Response.View.UNUSABLE,
                status.term(),
                members,
                history);
    }

    /** Returns the client address that a node advertises, or null if it has no valid one. */
    static @Nullable Address addressOf(RaftHost host, NodeId node) {
        String address = ReservedAttributes.get(host.attributes(node), ADDRESS_ATTRIBUTE);
        try {
            return address == null ? null : Address.parse(address);
        } catch (IllegalArgumentException e) {
            LOG.debug("{} advertises an invalid client address", node, LogText.escapeMessages(e));
            return null;
        }
    }

    private int state() {
        if (status.leader() == null) {
            return Response.View.LEADERLESS;
        }
        return status.node().equals(status.leader())
                ? Response.View.LEADER
                : Response.View.FOLLOWER;
    }
}
