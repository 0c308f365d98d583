package dev.lockstep.raft.runtime;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.replica.GroupHandle;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Requests that the local replica be added as a voter, retrying until it is a member. */
final class GroupJoiner {
    private static final Logger LOG = LoggerFactory.getLogger(GroupJoiner.class);

    private final GroupHandle group;
    private final NodeId node;
    private final MembershipChange change;

    GroupJoiner(GroupHandle group, NodeId node) {
        this.group = group;
        this.node = node;
        this.change = MembershipChange.builder().join(node.value()).build();
    }

    void request() {
        CompletableFuture<?> unused =
                group.operator()
                        .changeMembers(change)
                        .whenComplete((made, cause) -> onOutcome(cause));
    }

    /** After a restart the request fails, because the replica is already a member. */
    private void onOutcome(@Nullable Throwable cause) {
        if (cause == null
                || isFinished(group.view(), node)
                || group.lifecycle().rejection() != null) {
            return;
        }
        group.log()
                .warn(
                        LOG,
                        "{} has not joined group {} yet and will retry: {}",
                        node,
                        group.group(),
                        cause.getMessage());
        group.coreLoop().after(group.options().proposalTimeout().toNanos() / 2, this::request);
    }

    /**
     * Returns whether the replica has halted or is a member, even one that is repairing a fault.
     */
    static boolean isFinished(GroupView view, NodeId node) {
        Configuration known = view.configuration();
        return view.roleView().role() == Role.HALTED
                || known != null && known.membership().on(node) != null;
    }
}
