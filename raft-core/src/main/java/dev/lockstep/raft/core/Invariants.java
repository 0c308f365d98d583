package dev.lockstep.raft.core;

import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.ReplicaId;

/**
 * Checks the core after every step when assertions are enabled: both the current state and its change since the previous step.
 */
final class Invariants {
    private final RaftCore core;
    private HardState hardStateBefore;
    private long committedBefore;
    private long handedBefore;

    Invariants(RaftCore core) {
        this.core = core;
        hardStateBefore = core.hardState();
    }

    /**
     * Returns true or throws {@link AssertionError}.
     */
    boolean hold() {
        delta();
        order();
        assert !core.repair.isNeeded()
                        || core.behaviour() instanceof Follower
                        || core.behaviour() instanceof FoundingRole
                : core.self + " is " + core.role() + " with corrupt entries after " + core.repair.soundUpTo();
        if (core.behaviour() instanceof Leader leader) {
            leadership(leader);
        }
        return true;
    }

    private void delta() {
        HardState hardState = core.hardState();
        assert hardState.term() >= hardStateBefore.term()
                : "term went back from " + hardStateBefore + " to " + hardState;
        assert hardState.term() > hardStateBefore.term()
                        || hardStateBefore.vote() == null
                        || hardStateBefore.vote().equals(hardState.vote())
                : "vote changed within a term from " + hardStateBefore + " to " + hardState;
        long committed = core.commits.committed();
        assert committed >= committedBefore
                : "commit went back from " + committedBefore + " to " + committed;
        long handed = core.commits.handed();
        assert handed >= handedBefore : "dispatched index went back from " + handedBefore + " to " + handed;
        hardStateBefore = hardState;
        committedBefore = committed;
        handedBefore = handed;
    }

    private void order() {
        CommitQueue commits = core.commits;
        assert commits.applied() <= commits.handed()
                : "applied " + commits.applied() + " of " + commits.handed();
        assert commits.handed() <= commits.committed()
                : "dispatched " + commits.handed() + " of " + commits.committed();
        assert commits.committed() <= core.log.lastIndex()
                : "committed " + commits.committed() + " of " + core.log.last();
        assert core.disk.durableIndex() <= core.log.lastIndex()
                : "durable " + core.disk.durableIndex() + " of " + core.log.last();
        assert core.log.last().term() <= core.term()
                : "last entry " + core.log.last() + " in term " + core.term();
    }

    private void leadership(Leader leader) {
        assert core.self.equals(core.leader())
                : core.self + " leads, but its known leader is " + core.leader();
        assert core.self.equals(core.hardState().vote())
                : core.self + " leads without its own vote: " + core.hardState();
        assert core.log.last().term() == core.term() : "a leader's log ends at " + core.log.last();
        assert !leader.isAsleep() || core.commits.committed() == core.log.lastIndex()
                : core.self + " is quiescent with " + core.commits.committed() + " committed of " + core.log.last();
        assert !leader.isAsleep() || leader.isIdle() : core.self + " is quiescent with pending work";
        for (ReplicaId member : core.membership().replicas()) {
            assert member.equals(core.self) || leader.followers().of(member) != null
                    : "member " + member + " is not tracked";
        }
        for (Progress follower : leader.followers()) {
            assert follower.matchHasNotGoneBack()
                    : follower.replica + " match went back to " + follower.match();
            assert !leader.isAsleep()
                            || follower.match() == core.log.lastIndex()
                            || !core.isReachable(follower.replica.node())
                    : core.self + " is quiescent while " + follower.replica + " is at " + follower.match();
            assert follower.match() < follower.next()
                    : follower.replica + " match " + follower.match() + " next " + follower.next();
            assert follower.next() <= core.log.lastIndex() + 1
                    : follower.replica + " next " + follower.next() + " after " + core.log.last();
            assert follower.inFlightMessages() <= core.options.maxInflightMessages()
                    : follower.replica
                            + " has "
                            + follower.inFlightMessages()
                            + " messages in flight";
        }
    }
}
