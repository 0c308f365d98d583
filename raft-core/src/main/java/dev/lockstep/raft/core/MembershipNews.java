package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.ReplicaId;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Notifies the host of the current configuration and whether it is committed. Also warns while bootstrap is waiting, the configuration names another incarnation of this node, or the log is corrupt.
 */
final class MembershipNews {
    private final RaftCore core;

    /**
     * The fault for which this replica was reset with a new incarnation, or null.
     */
    private final @Nullable Fault beganAnew;

    private long told;
    private boolean toldCommitted;

    /**
     * Why this replica is not a member although its node is or should be; otherwise null.
     */
    private @Nullable Fault stranger;

    /**
     * The warning last reported.
     */
    private @Nullable Fault warned;

    MembershipNews(RaftCore core, @Nullable Fault beganAnew) {
        this.core = core;
        this.beganAnew = beganAnew;
    }

    /**
     * Emits effects for anything that changed since the last call.
     */
    void tell() {
        if (!core.configurations.isEmpty()) {
            tellConfiguration();
        } else if (beganAnew != null) {
            stranger = beganAnew;
        }
        // A replica that lost its snapshot may know only the initial configuration, which may name
        // an earlier incarnation of its node.
        Fault now = stranger != null && !core.repair.lacksState() ? stranger : core.repair.fault();
        if (!Objects.equals(now, warned)) {
            warned = now;
            core.outbox.add(new Effect.Warned(now));
        }
    }

    private void tellConfiguration() {
        Configurations.At current = core.configurations.current();
        boolean committed = current.index() <= core.commits.committed();
        if (core.configurations.changes() != told || committed != toldCommitted) {
            told = core.configurations.changes();
            toldCommitted = committed;
            core.outbox.add(
                    new Effect.ConfigurationChanged(
                            current.index(), current.membership(), committed));
            judge(current.membership().on(core.self.node()));
        }
    }

    private void judge(@Nullable ReplicaId named) {
        stranger = null;
        if (named != null && !named.equals(core.self) && !core.membership().contains(core.self)) {
            stranger = beganAnew == null ? amnesia(named) : beganAnew;
        }
    }

    /**
     * Warns that the group names another incarnation of this node.
     */
    void warn(ReplicaId named) {
        stranger = amnesia(named);
    }

    /**
     * Sets the warning that bootstrap is waiting; null clears it.
     */
    void waits(@Nullable Fault forWhom) {
        if (stranger == null || stranger.code() == Fault.Code.FOUNDING_WAITS) {
            stranger = forWhom;
        }
    }

    private Fault amnesia(ReplicaId named) {
        return new Fault(
                Fault.Code.AMNESIA,
                "the group knows node " + core.self.node() + " as " + named + ", but this directory belongs to " + core.self + ". It lacks that member's votes and entries, so this replica has no " + "vote and counts towards no quorum. If the member's directory still " + "exists, restart with it. Otherwise replace the node through a " + "membership change, which needs a majority of the other members; it " + "becomes a voter again once it has caught up. If bootstrap never " + "completed, empty the directories of all initial voters and start " + "again.");
    }
}
