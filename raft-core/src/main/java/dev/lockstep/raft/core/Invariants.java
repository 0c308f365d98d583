package dev.lockstep.raft.core;

import dev.lockstep.raft.core.log.CommitQueue;
import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.role.Follower;
import dev.lockstep.raft.core.role.Leader;
import dev.lockstep.raft.core.role.RaftState;
import dev.lockstep.raft.core.role.RoleManager;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.ReplicaId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks the core after every step when assertions are enabled: both the current state and its
 * change since the previous step.
 */
final class Invariants {
    private final RaftState state;
    private final RoleManager roles;
    private HardState hardStateBefore;
    private long committedBefore;
    private long committedTermBefore;
    private long appliedBefore;
    private long baseBefore;
    private @Nullable Leader leaderBefore;
    private long lastIndexBefore;
    private long dispatchedBefore;

    Invariants(RaftState state, RoleManager roles) {
        this.state = state;
        this.roles = roles;
        hardStateBefore = state.terms.hardState();
    }

    /** Returns true or throws {@link AssertionError}. */
    boolean hold() {
        delta();
        order();
        assert !state.corrupt.exist()
                        || roles.current() instanceof Follower
                        || !state.bootstrap.isComplete()
                : state.env.self()
                        + " is "
                        + roles.current().role()
                        + " with corrupt entries after "
                        + state.corrupt.intactUpTo();
        if (roles.current() instanceof Leader leader) {
            leadership(leader);
        }
        return true;
    }

    private void delta() {
        HardState hardState = state.terms.hardState();
        assert hardState.term() >= hardStateBefore.term()
                : "term went back from " + hardStateBefore + " to " + hardState;
        assert hardState.term() > hardStateBefore.term()
                        || hardStateBefore.vote() == null
                        || hardStateBefore.vote().equals(hardState.vote())
                : "vote changed within a term from " + hardStateBefore + " to " + hardState;
        long committed = state.commits.committed();
        assert committed >= committedBefore
                : "commit went back from " + committedBefore + " to " + committed;
        long base = state.log.base().index();
        assert base >= baseBefore : "the log's base went back from " + baseBefore + " to " + base;
        assert committedBefore < base || state.log.termAt(committedBefore) == committedTermBefore
                : "committed entry " + committedBefore + " was replaced";
        long applied = state.commits.applied();
        assert applied >= appliedBefore
                : "applied index went back from " + appliedBefore + " to " + applied;
        long last = state.log.lastIndex();
        assert roles.current() != leaderBefore || last >= lastIndexBefore
                : "a leader's last index went back from " + lastIndexBefore + " to " + last;
        long handed = state.commits.dispatched();
        assert handed >= dispatchedBefore
                : "dispatched index went back from " + dispatchedBefore + " to " + handed;
        hardStateBefore = hardState;
        committedBefore = committed;
        committedTermBefore = state.log.termAt(committed);
        baseBefore = base;
        appliedBefore = applied;
        leaderBefore = roles.current() instanceof Leader leader ? leader : null;
        lastIndexBefore = last;
        dispatchedBefore = handed;
    }

    private void order() {
        CommitQueue commits = state.commits;
        assert commits.applied() <= commits.dispatched()
                : "applied " + commits.applied() + " of " + commits.dispatched();
        assert commits.dispatched() <= commits.committed()
                : "dispatched " + commits.dispatched() + " of " + commits.committed();
        assert commits.committed() <= state.log.lastIndex()
                : "committed " + commits.committed() + " of " + state.log.last();
        assert state.disk.durableIndex() <= state.log.lastIndex()
                : "durable " + state.disk.durableIndex() + " of " + state.log.last();
        assert state.log.last().term() <= state.terms.current()
                : "last entry " + state.log.last() + " in term " + state.terms.current();
        assert state.log.cacheFrom() <= state.log.lastIndex() + 1
                : "cached from " + state.log.cacheFrom() + " of " + state.log.last();
        assert state.configurations.isEmpty()
                        || state.configurations.current().index() <= state.log.lastIndex()
                : state.configurations.current() + " is after " + state.log.last();
    }

    private void leadership(Leader leader) {
        assert state.env.self().equals(state.knownLeader.replica())
                : state.env.self()
                        + " leads, but its known leader is "
                        + state.knownLeader.replica();
        assert state.env.self().equals(state.terms.hardState().vote())
                : state.env.self() + " leads without its own vote: " + state.terms.hardState();
        assert state.log.last().term() == state.terms.current()
                : "a leader's log ends at " + state.log.last();
        long uncommitted = leader.uncommittedBytes();
        assert (uncommitted == 0) == (state.commits.committed() == state.log.lastIndex())
                : uncommitted
                        + " bytes are uncommitted after "
                        + state.commits.committed()
                        + " of "
                        + state.log.last();
        assert !leader.isQuiescent() || state.commits.committed() == state.log.lastIndex()
                : state.env.self()
                        + " is quiescent with "
                        + state.commits.committed()
                        + " committed of "
                        + state.log.last();
        assert !leader.isQuiescent() || leader.isIdle()
                : state.env.self() + " is quiescent with pending work";
        Membership members = state.configurations.membership();
        for (List<ReplicaId> part :
                List.of(members.voters(), members.outgoing(), members.learners())) {
            for (ReplicaId member : part) {
                assert member.equals(state.env.self()) || leader.followers().of(member) != null
                        : "member " + member + " is not tracked";
            }
        }
        for (Progress follower : leader.followers()) {
            assert follower.matchHasNotGoneBack()
                    : follower.replica + " match went back to " + follower.match();
            assert !leader.isQuiescent()
                            || follower.match() == state.log.lastIndex()
                            || !state.env.isReachable(follower.replica.node())
                    : state.env.self()
                            + " is quiescent while "
                            + follower.replica
                            + " is at "
                            + follower.match();
            assert follower.match() < follower.next()
                    : follower.replica + " match " + follower.match() + " next " + follower.next();
            assert follower.next() <= state.log.lastIndex() + 1
                    : follower.replica + " next " + follower.next() + " after " + state.log.last();
            assert follower.inFlightMessages() <= state.env.options().maxInflightMessages()
                    : follower.replica
                            + " has "
                            + follower.inFlightMessages()
                            + " messages in flight";
        }
    }
}
