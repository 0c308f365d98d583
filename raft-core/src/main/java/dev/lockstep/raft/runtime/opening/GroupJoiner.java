package dev.lockstep.raft.runtime.opening;

import dev.lockstep.raft.core.membership.ChangeRefusal;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.monitor.GroupView;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Requests that the local replica be added to its group, retrying until a leader confirms that it
 * is a member.
 */
final class GroupJoiner {
    private static final Logger LOG = Loggers.of(GroupJoiner.class);

    private final GroupHandle group;
    private final NodeId node;
    private final MembershipChange change;

    GroupJoiner(GroupHandle group, NodeId node, MembershipChange.Action action) {
        this.group = group;
        this.node = node;
        this.change =
                new MembershipChange(
                        List.of(new MembershipChange.Step(action, node)), MembershipChange.ANY);
    }

    void request() {
        long retryNanos =
                group.context().coreLoop().clock().nanoTime()
                        + group.options().proposalTimeout().toNanos() / 2;
        CompletableFuture<?> unused =
                group.operator()
                        .changeMembers(change)
                        .whenComplete((made, cause) -> onOutcome(cause, retryNanos));
    }

    /** Requests the change only if the replica, once it is open, has never held an entry. */
    void requestIfEmpty() {
        group.lifecycle()
                .submit(
                        false,
                        open -> {
                            if (!open.core().self().isWitness() && open.core().lastIndex() == 0) {
                                requestUnlessBootstrapping(
                                        open.core().foundingState().initialNodes());
                            }
                        },
                        notOpened ->
                                LOG.debug("{} does not join {}", node, group.group(), notOpened));
    }

    /** An initial voter has nothing to ask for, unless the group turns out to exist without it. */
    private void requestUnlessBootstrapping(List<NodeId> initialVoters) {
        if (initialVoters.contains(node) && group.view().history() == null) {
            long delayNanos = group.options().electionTimeout().toNanos();
            group.context().coreLoop().after(delayNanos, this::requestIfEmpty);
        } else {
            request();
        }
    }

    /** After a restart the request fails, because the replica is already a member. */
    private void onOutcome(@Nullable Throwable cause, long retryNanos) {
        if (cause == null
                || String.valueOf(cause.getMessage()).endsWith(ChangeRefusal.ALREADY_MEMBER)
                || isFinished(group.view(), node)
                || group.context().refusal() != null) {
            return;
        }
        if (!group.view().isPending()) {
            group.context()
                    .log()
                    .warn(
                            LOG,
                            "{} is not confirmed as a member of group {} yet and will retry: {}",
                            node,
                            group.group(),
                            cause.getMessage());
        }
        long delayNanos = Math.max(0, retryNanos - group.context().coreLoop().clock().nanoTime());
        group.context().coreLoop().after(delayNanos, this::retry);
    }

    private void retry() {
        if (!isFinished(group.view(), node)) {
            request();
        }
    }

    /**
     * Returns whether the replica has halted or is a member, even one that is repairing a fault.
     * Its own configuration counts only while a leader serves it: it may have been removed while it
     * was down.
     */
    static boolean isFinished(GroupView view, NodeId node) {
        Configuration known = view.configuration();
        return view.roleView().role() == Role.HALTED
                || known != null
                        && known.committed()
                        && view.roleView().leader() != null
                        && known.membership().on(node) != null;
    }
}
