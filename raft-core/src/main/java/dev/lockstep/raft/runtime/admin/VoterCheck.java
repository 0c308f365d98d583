package dev.lockstep.raft.runtime.admin;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.loop.CoreScheduler;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.monitor.RemovalStatus;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Confirms the voter that the local configuration names on a node, for one wait. That configuration
 * may be outdated, and even a current one may name an incarnation whose directory is lost. Confined
 * to the core loop.
 *
 * <p>The check waits two election timeouts for a voter that is not connected, or for a leader.
 * After that it accepts a voter that is merely down, and a replica that is cut off relies on its
 * local configuration. {@code MovedReplicaTest} asserts the effect.
 */
final class VoterCheck implements Predicate<ReplicaId> {
    /** The election timeouts after which a missing connection or leader is not waited for. */
    static final int GRACE_TIMEOUTS = 2;

    private static final long UNKNOWN = Long.MAX_VALUE;

    private final CoreScheduler loop;
    private final AdminOwner replica;
    private final GroupView view;
    private final RemovalStatus removal;
    private final BooleanSupplier hasLostLeader;
    private final Runnable recheck;

    /** The incarnation that last responded on the node. */
    private @Nullable ReplicaId running;

    private long readIndex = UNKNOWN;
    private long startNanos = UNKNOWN;
    private boolean isPolling;

    /** Creates a check that runs {@code recheck} whenever its result may have changed. */
    VoterCheck(
            CoreScheduler loop,
            AdminOwner replica,
            GroupView view,
            RemovalStatus removal,
            BooleanSupplier hasLostLeader,
            Runnable recheck) {
        this.loop = loop;
        this.replica = replica;
        this.view = view;
        this.removal = removal;
        this.hasLostLeader = hasLostLeader;
        this.recheck = recheck;
    }

    /** Returns whether the voter is confirmed, and otherwise asks for the missing facts. */
    @Override
    public boolean test(ReplicaId voter) {
        long now = loop.clock().nanoTime();
        startNanos = Math.min(startNanos, now);
        NodeId self = replica.core().self().node();
        if (voter.node().equals(self)) {
            running = replica.core().self();
        }
        boolean isLate =
                now - startNanos >= GRACE_TIMEOUTS * replica.options().electionTimeout().toNanos();
        // A removed replica gets no more entries, and so may never reach a read index.
        boolean isCurrent = view.commitIndex() >= readIndex || removal.isConfirmed();
        boolean hasLeft = removal.formerMembers(view, self).contains(self);
        boolean isCutOff = hasLeft || (readIndex == UNKNOWN && hasLostLeader.getAsBoolean());
        boolean confirmed =
                voter.equals(running)
                        ? isCurrent || (isLate && isCutOff)
                        : isCurrent && isLate && isDown(voter.node());
        if (!confirmed && !isPolling) {
            isPolling = true;
            loop.post(() -> poll(voter));
        }
        return confirmed;
    }

    /** Returns whether a voter is merely down: no other incarnation was seen on its host. */
    private boolean isDown(NodeId node) {
        return running == null
                && !replica.connections().getOrDefault(node, false)
                && replica.core().nonMemberOn(node, Long.MIN_VALUE) == null;
    }

    private void poll(ReplicaId voter) {
        if (!voter.equals(running) && !voter.node().equals(replica.core().self().node())) {
            replica.identify(
                    voter.node(),
                    responder -> {
                        running = responder;
                        loop.post(recheck);
                    });
        }
        if (readIndex == UNKNOWN && view.roleView().leader() != null) {
            replica.readIndex(
                    index -> {
                        readIndex = Math.min(readIndex, index);
                        loop.post(recheck); // the view is updated at the end of the turn
                    });
        }
        loop.after(
                replica.options().heartbeatInterval().toNanos(),
                () -> {
                    isPolling = false;
                    recheck.run();
                });
    }
}
