package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import org.jspecify.annotations.Nullable;

/**
 * One leadership transfer (§3.10). The leader refuses new proposals, brings the target up to date and asks it to campaign. If the target has not taken over within an election timeout, the leader resumes.
 */
final class Transfer {
    private final long id;
    private final Progress target;
    private final long deadlineNanos;

    /**
     * When to stop waiting for pending entries to commit.
     */
    private final long patienceNanos;

    private boolean asked;

    private Transfer(long id, Progress target, long deadlineNanos, long patienceNanos) {
        this.id = id;
        this.target = target;
        this.deadlineNanos = deadlineNanos;
        this.patienceNanos = patienceNanos;
    }

    /** Begins one, or says why not. */
    static @Nullable Transfer begin(
            RaftCore core, Leader leader, long id, @Nullable NodeId wanted) {
        Progress best = leader.followers().freshestVoter(wanted);
        if (best == null) {
            core.outbox.add(
                    new Effect.TransferAborted(
                            id, nobody(core, wanted) + "; " + core.self + " goes on leading"));
            return null;
        }
        long timeout = core.options.electionTimeout().toNanos();
        boolean isStuck = core.health.stalledNanos() >= timeout; // which is why it gives way
        return new Transfer(
                id, best, core.now() + timeout, core.now() + (isStuck ? 0 : timeout / 4));
    }

    private static String nobody(RaftCore core, @Nullable NodeId wanted) {
        ReplicaId member = wanted == null ? null : core.membership().on(wanted);
        if (member != null && member.isWitness()) {
            return member + " is a witness, which never leads";
        }
        String who = wanted == null ? "no other voter responded" : wanted + " is not another voter that responded";
        return who + " within the election timeout";
    }

    /**
     * Returns true once, when the target should campaign: it has the whole log and the log is committed, so that proposers learn their outcomes.
     */
    void advance(RaftCore core, Leader leader) {
        boolean isSettled =
                core.commits.committed() == core.log.lastIndex() || core.now() >= patienceNanos;
        if (!asked && isSettled && target.match() == core.log.lastIndex()) {
            asked = true;
            leader.askToCampaign(target.replica);
        }
    }

    /**
     * Returns whether the target is still connected.
     */
    boolean canSucceed(RaftCore core) {
        return core.isReachable(target.replica.node());
    }

    boolean isOver(RaftCore core) {
        return core.now() >= deadlineNanos;
    }

    void abort(RaftCore core) {
        core.outbox.add(
                new Effect.TransferAborted(
                        id,
                        target.replica + " did not take over in time; " + core.self + " remains the leader",
                        asked));
    }
}
