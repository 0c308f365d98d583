package dev.lockstep.raft.core.election;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.log.CommitQueue;
import dev.lockstep.raft.core.log.LogView;
import dev.lockstep.raft.core.progress.Progress;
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
 */
public final class LeaderTransfer {
    private final Environment env;
    private final Outbox outbox;
    private final LogView log;
    private final CommitQueue commits;
    private final long id;
    private final Progress target;
    private final long deadlineNanos;

    /** When to stop waiting for pending entries to commit. */
    private final long commitWaitNanos;

    private boolean asked;

    /** Starts a transfer. A leader stalled for an election timeout does not wait for commits. */
    public LeaderTransfer(
            Environment env,
            Outbox outbox,
            LogView log,
            CommitQueue commits,
            long id,
            Progress target,
            long stalledNanos) {
        this.env = env;
        this.outbox = outbox;
        this.log = log;
        this.commits = commits;
        this.id = id;
        this.target = target;
        long timeout = env.electionTimeoutNanos();
        this.deadlineNanos = env.now() + timeout;
        this.commitWaitNanos = env.now() + (stalledNanos >= timeout ? 0 : timeout / 4);
    }

    public ReplicaId target() {
        return target.replica;
    }

    /** Explains why there is no eligible target. */
    public static String noTarget(Membership membership, @Nullable NodeId wanted) {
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
     * committed, so that proposers learn their outcomes.
     */
    public boolean advance() {
        boolean isSettled = commits.committed() == log.lastIndex() || env.now() >= commitWaitNanos;
        if (!asked && isSettled && target.match() == log.lastIndex()) {
            asked = true;
            return true;
        }
        return false;
    }

    /** Returns whether the target is still connected. */
    public boolean canSucceed() {
        return env.isReachable(target.replica.node());
    }

    public boolean isOver() {
        return env.now() >= deadlineNanos;
    }

    public void abort() {
        outbox.add(
                new Effect.TransferAborted(
                        id,
                        target.replica
                                + " did not take over in time; "
                                + env.self()
                                + " remains the leader",
                        asked));
    }
}
