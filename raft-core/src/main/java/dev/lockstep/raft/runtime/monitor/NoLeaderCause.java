package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Explains why a replica knows no leader. */
public final class NoLeaderCause {
    private NoLeaderCause() {}

    /**
     * Returns the cause, or null if there is a leader or no cause is known. Called on the group's
     * core loop.
     */
    public static @Nullable String of(
            CoreStatus core, GroupView view, Map<NodeId, Boolean> connections) {
        if (core.leader() != null || core.fault() != null) {
            return null;
        }
        Fault fault = view.roleView().fault();
        if (fault != null && fault.code() != Fault.Code.FOUNDING_WAITS) {
            return fault.toString();
        }
        NodeId self = core.self().node();
        Configuration configuration = view.configuration();
        if (core.role() == Role.FOUNDING || configuration == null) {
            return bootstrap(core);
        }
        if (!core.survivorsOfRestore().isEmpty()) {
            return "this replica was restored from a backup, but the group still has data on "
                    + core.survivorsOfRestore()
                    + ", which may be newer. To keep that, run 'lockstep storage drop-group"
                    + " DIRECTORY --group GROUP' here, and 'lockstep storage recover-group"
                    + " DIRECTORY --into NEW_DIRECTORY --group GROUP' there if the quorum is lost."
                    + " To give it up, run the first command there";
        }
        if (!core.twinsOfRestore().isEmpty()) {
            return "the group was restored both here and on "
                    + core.twinsOfRestore()
                    + ", and only one restore can serve. Nothing was erased. Keep the host that has"
                    + " accepted writes, or else any with the newest backup. Stop all the others, run"
                    + " 'lockstep storage drop-group DIRECTORY --group GROUP' for this group on"
                    + " each, and only then start them again";
        }
        Membership members = configuration.membership();
        List<NodeId> voters = members.voters().stream().map(ReplicaId::node).toList();
        if (!members.contains(core.self())) {
            return self
                    + " is not a member of the group (last known voters: "
                    + voters
                    + "). A node becomes one through 'lockstep members add NODE --group GROUP',"
                    + " 'lockstep members replace NODE --group GROUP' or, in code,"
                    + " RaftHost.join(...)";
        }
        List<NodeId> missing =
                voters.stream()
                        .filter(
                                node ->
                                        !node.equals(self)
                                                && !connections.getOrDefault(node, false))
                        .toList();
        return missing.isEmpty()
                ? null
                : self + " has no connection to " + missing + " of the voters " + voters;
    }

    private static String bootstrap(CoreStatus core) {
        NodeId self = core.self().node();
        List<NodeId> awaited = core.bootstrapAwaits();
        if (core.isPending()) {
            return "the group is pending: it is new, and starts when "
                    + (awaited.isEmpty() ? "all initial voters" : awaited)
                    + " have opened it too. Retry when the rollout is complete";
        }
        if (!core.foundingState().initialNodes().contains(self)) {
            return self
                    + " is not a member yet, and is waiting to learn of the group from "
                    + (awaited.isEmpty() ? "the host that adds it" : awaited);
        }
        return awaited.isEmpty()
                ? "bootstrap is waiting for the local disk"
                : "bootstrap is waiting for "
                        + awaited
                        + ". Check that each is running, is reachable and has opened the group. If so, its log says what it waits for";
    }

    public static String append(String message, @Nullable String cause) {
        return cause == null ? message : message + ". Cause: " + cause;
    }

    /** Adds the cause to a failure whose reason is {@code NO_LEADER}. */
    public static NotDone explain(NotDone failure, @Nullable String cause) {
        return cause == null || failure.reason() != NotDone.Reason.NO_LEADER
                ? failure
                : new NotDone(failure.reason(), append(failure.getMessage(), cause));
    }
}
