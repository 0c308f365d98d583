package dev.lockstep.raft.core.membership;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.log.CommitQueue;
import dev.lockstep.raft.core.log.Configurations;
import dev.lockstep.raft.core.log.CorruptEntries;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.ReplicaId;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Notifies the host of the current configuration and whether it is committed. Also warns while
 * bootstrap is waiting, the configuration names another incarnation of this node, or the log is
 * corrupt.
 */
public final class MembershipNotifier {
    private final Environment env;
    private final Outbox outbox;
    private final Configurations configurations;
    private final CorruptEntries corrupt;
    private final CommitQueue commits;

    /** The fault for which this replica was reset with a new incarnation, or null. */
    private final @Nullable Fault resetCause;

    private long reportedChanges;
    private boolean reportedCommitted;

    /** Why this replica is not a member although its node is or should be; otherwise null. */
    private @Nullable Fault nonMemberWarning;

    /** The warning last reported. */
    private @Nullable Fault warned;

    public MembershipNotifier(
            Environment env,
            Outbox outbox,
            Configurations configurations,
            CorruptEntries corrupt,
            CommitQueue commits,
            @Nullable Fault beganAnew) {
        this.env = env;
        this.outbox = outbox;
        this.configurations = configurations;
        this.corrupt = corrupt;
        this.commits = commits;
        this.resetCause = beganAnew;
    }

    /** Emits effects for anything that changed since the last call. */
    public void report() {
        if (!configurations.isEmpty()) {
            reportConfiguration();
        } else if (resetCause != null) {
            nonMemberWarning = resetCause;
        }
        // A replica that lost its snapshot may know only the initial configuration, which may name
        // an earlier incarnation of its node.
        Fault now =
                nonMemberWarning != null && !corrupt.lacksState()
                        ? nonMemberWarning
                        : corrupt.fault();
        if (!Objects.equals(now, warned)) {
            warned = now;
            outbox.add(new Effect.Warned(now));
        }
    }

    private void reportConfiguration() {
        Configurations.At current = configurations.current();
        boolean committed = current.index() <= commits.committed();
        if (configurations.changes() != reportedChanges || committed != reportedCommitted) {
            reportedChanges = configurations.changes();
            reportedCommitted = committed;
            outbox.add(
                    new Effect.ConfigurationChanged(
                            current.index(), current.membership(), committed));
            checkIncarnation(current.membership().on(env.self().node()));
        }
    }

    private void checkIncarnation(@Nullable ReplicaId named) {
        nonMemberWarning = null;
        if (named != null
                && !named.equals(env.self())
                && !Founding.isPlaceholder(named)
                && !configurations.membership().contains(env.self())) {
            nonMemberWarning = resetCause == null ? amnesia(named) : resetCause;
        }
    }

    /** Warns that the group names another incarnation of this node. */
    public void warn(ReplicaId named) {
        nonMemberWarning = amnesia(named);
    }

    /** Sets the warning that bootstrap is waiting; null clears it. */
    public void waits(@Nullable Fault forWhom) {
        if (nonMemberWarning == null || nonMemberWarning.code() == Fault.Code.FOUNDING_WAITS) {
            nonMemberWarning = forWhom;
        }
    }

    private Fault amnesia(ReplicaId named) {
        return new Fault(
                Fault.Code.AMNESIA,
                "the group knows node "
                        + env.self().node()
                        + " as "
                        + named
                        + ", but this directory belongs to "
                        + env.self()
                        + ". It lacks that member's votes and entries, so this replica has no "
                        + "vote and counts towards no quorum. If the member's directory still "
                        + "exists, restart with it. Otherwise replace the node, with 'lockstep "
                        + "members replace "
                        + env.self().node()
                        + " --all-groups' or a membership change in code. That needs a majority of"
                        + " the other members; if a majority is lost, use 'lockstep storage"
                        + " recover-group DIRECTORY --into NEW_DIRECTORY --group GROUP' on a"
                        + " surviving directory. While a reset runs, this is expected and ends by"
                        + " itself. Only if the cluster has never served, empty the directories of"
                        + " all initial voters and start again.");
    }
}
