package dev.lockstep.raft.core.election;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.health.Health;
import dev.lockstep.raft.core.log.CommitQueue;
import dev.lockstep.raft.core.log.LogView;
import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.progress.Successors;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import org.jspecify.annotations.Nullable;

/**
 * One leadership transfer (§3.10). The leader refuses new proposals, brings the target up to date
 * and asks it to campaign. If the target has not taken over within an election timeout, the leader
 * resumes.
 *
 * <p>While the target cannot serve, the leader keeps accepting proposals and briefly waits for it.
 * The leader settles for such a target only if neither it nor any other voter can serve.
 */
public final class LeaderTransfer {
    private final Environment env;
    private final Outbox outbox;
    private final LogView log;
    private final CommitQueue commits;
    private final Health health;
    private final Successors successors;
    private final long id;

    /** The requested node, or null to follow the best successor until one is asked to campaign. */
    private final @Nullable NodeId wanted;

    private final long requestedNanos;
    private Progress target;

    /** When the leader stopped accepting proposals. */
    private long startedNanos;

    private boolean waiting;
    private boolean asked;

    public LeaderTransfer(
            Environment env,
            Outbox outbox,
            LogView log,
            CommitQueue commits,
            Health health,
            Successors successors,
            Event.Transfer request,
            Progress target) {
        this.env = env;
        this.outbox = outbox;
        this.log = log;
        this.commits = commits;
        this.health = health;
        this.successors = successors;
        this.id = request.id();
        this.wanted = request.target();
        this.target = target;
        this.requestedNanos = env.now();
        this.startedNanos = env.now();
        this.waiting = !successors.canServe(target);
    }

    /** Returns whether the target cannot serve yet, so that the leader still accepts proposals. */
    public boolean isWaiting() {
        return waiting;
    }

    public ReplicaId target() {
        return target.replica;
    }

    /** Explains why there is no eligible target. */
    public static String noTarget(
            Membership membership, Iterable<Progress> followers, @Nullable NodeId wanted) {
        for (Progress follower : followers) {
            if (follower.differs() && (wanted == null || follower.replica.node().equals(wanted))) {
                return follower.replica + " has a state that differs from the other replicas'";
            }
        }
        ReplicaId member = wanted == null ? null : membership.on(wanted);
        if (member != null && member.isWitness()) {
            return member + " is a witness, which never leads";
        }
        String who =
                wanted == null
                        ? "no other voter responded"
                        : wanted + " is not another voter that responded";
        return who + " within the election timeout";
    }

    /**
     * Returns true once, when the target should campaign: it has the whole log and the log is
     * committed, so that proposers learn their outcomes. A leader stalled for an election timeout
     * does not wait for commits.
     *
     * @param changePending whether a requester awaits the outcome of a membership change
     */
    public boolean advance(boolean changePending) {
        if (asked) {
            return false;
        }
        Progress best = successors.best(wanted);
        target = best == null ? target : best;
        startedNanos = waiting ? env.now() : startedNanos;
        waiting = !successors.canServe(target) && !isLastResort();
        long timeout = env.electionTimeoutNanos();
        boolean committed =
                commits.committed() == log.lastIndex() || env.now() - startedNanos >= timeout / 4;
        boolean settled = (committed && !changePending) || health.stalledNanos() >= timeout;
        // A target that is being probed may have restarted since it last reported its health.
        asked =
                settled
                        && !waiting
                        && !target.differs()
                        && !target.isProbing()
                        && target.match() == log.lastIndex();
        return asked;
    }

    private boolean isLastResort() {
        Progress best = successors.best(null);
        return env.now() - requestedNanos >= env.electionTimeoutNanos() / 4
                && !successors.isHealthy(health.stalledMillis())
                && !health.servesOnlyReads()
                && (best == null || !successors.canServe(best));
    }

    /** Returns whether the target is still connected. */
    public boolean canSucceed() {
        return env.isReachable(target.replica.node());
    }

    public boolean isOver() {
        long timeout = env.electionTimeoutNanos();
        return waiting
                ? env.now() - requestedNanos >= timeout * 3 / 4
                : env.now() - startedNanos >= timeout;
    }

    public void abort() {
        String reason =
                waiting
                        ? " cannot serve yet: it is restoring a snapshot, behind in applying the"
                                + " log or closing, or its disk is full or stalled; "
                        : " did not take over in time; ";
        if (waiting && target.isDrained()) {
            reason = " is drained and must be resumed first; ";
        }
        outbox.add(
                new Effect.TransferAborted(
                        id, target.replica + reason + env.self() + " remains the leader", asked));
    }
}
