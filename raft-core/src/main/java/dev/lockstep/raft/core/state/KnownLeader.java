package dev.lockstep.raft.core.state;

import dev.lockstep.raft.model.ReplicaId;
import org.jspecify.annotations.Nullable;

/**
 * The known leader of the current term, and whether it is live enough to justify refusing votes
 * (§4.2.3).
 *
 * <p>A replica never leads twice in one term. A resignation can overtake earlier appends, so those
 * do not make a resigned leader the known leader again.
 */
public final class KnownLeader {
    private final Environment env;
    private final RoleTransitions transitions;
    private final TermState terms;

    /** Null until a connection has broken, to keep idle groups small. */
    private @Nullable LeaderFailureHint hint;

    private @Nullable ReplicaId replica;
    private long heardNanos;

    /** The last other leader that was heard, and its term. */
    private @Nullable ReplicaId latestOther;

    private long latestOtherTerm;
    private boolean cutOff;

    /** The leader that resigned in this term, or null. */
    private @Nullable ReplicaId resigned;

    public KnownLeader(Environment env, TermState terms, RoleTransitions transitions) {
        this.env = env;
        this.transitions = transitions;
        this.terms = terms;
    }

    public LeaderFailureHint hint() {
        if (hint == null) {
            hint = new LeaderFailureHint(env, terms, this);
        }
        return hint;
    }

    /** Returns whether {@link #hint} exists. Until then it would have no effect. */
    public boolean hasHint() {
        return hint != null;
    }

    public @Nullable ReplicaId replica() {
        return replica;
    }

    /** Returns who led a term, if that was the last other leader, and otherwise this replica. */
    public ReplicaId leaderOf(long term) {
        return latestOther != null && latestOtherTerm == term ? latestOther : env.self();
    }

    /**
     * Returns whether the leader was heard within the minimum election timeout and is not
     * suspected.
     */
    public boolean isHeard() {
        return replica != null
                && (replica.equals(env.self())
                        || (env.now() - heardNanos < env.stretchedTimeoutNanos()
                                && !cutOff
                                && (hint == null || !hint.isActive())));
    }

    /**
     * Records a message that only this term's leader sends.
     *
     * @return false if the sender has resigned
     */
    public boolean heard(ReplicaId from) {
        if (from.equals(resigned)) {
            return false;
        }
        heardNanos = env.now();
        if (!from.equals(replica)) {
            replica = from;
            latestOther = from;
            latestOtherTerm = terms.current();
            cutOff = false;
            if (hint != null) {
                hint.leaderKnown();
            }
            transitions.announceRole();
        }
        return true;
    }

    /** Counts the leader as heard now, because quiescence or a slow link explains its silence. */
    public void assumeHeard() {
        heardNanos = env.now();
    }

    /** Records whether the leader has reported losing its quorum, or its host is suspected. */
    public void cutOff(boolean now) {
        cutOff = now;
    }

    public boolean isCutOff() {
        return cutOff;
    }

    /**
     * Records a resignation.
     *
     * @return whether it changed anything
     */
    public boolean resigns(ReplicaId from) {
        boolean isNews = !from.equals(resigned) && (replica == null || from.equals(replica));
        if (isNews) {
            resigned = from;
            forget();
        }
        return isNews;
    }

    /** Returns whether this term's leader has resigned. */
    public boolean hasResigned() {
        return resigned != null;
    }

    public void forget() {
        if (replica != null) {
            replica = null;
            transitions.announceRole();
        }
    }

    /** Sets the leader to this replica or null in a role transition, which the caller announces. */
    public void becomes(@Nullable ReplicaId self) {
        replica = self;
        if (self != null && hint != null) {
            hint.leaderKnown();
        }
    }

    public void newTerm() {
        replica = null;
        resigned = null;
    }
}
