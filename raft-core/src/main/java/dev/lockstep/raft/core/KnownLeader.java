package dev.lockstep.raft.core;

import dev.lockstep.raft.model.ReplicaId;
import org.jspecify.annotations.Nullable;

/**
 * The known leader of the current term, and whether it is live enough to justify refusing votes (§4.2.3).
 *
 * <p>A replica never leads twice in one term. A resignation can overtake earlier appends, so those do not make a resigned leader the known leader again.
 */
final class KnownLeader {
    private final RaftCore core;
    private @Nullable ReplicaId replica;
    private long heardNanos;
    private boolean cutOff;

    /**
     * The leader that resigned in this term, or null.
     */
    private @Nullable ReplicaId resigned;

    KnownLeader(RaftCore core) {
        this.core = core;
    }

    @Nullable ReplicaId replica() {
        return replica;
    }

    /**
     * Returns whether the leader was heard within the minimum election timeout and is not suspected.
     */
    boolean isHeard() {
        return replica != null
                && (replica.equals(core.self)
                        || (core.now() - heardNanos < core.options.electionTimeout().toNanos()
                                && !cutOff
                                && !core.hint.isActive()));
    }

    /**
     * Records a message that only this term's leader sends.
     * @return false if the sender has resigned
     */
    boolean heard(ReplicaId from) {
        if (from.equals(resigned)) {
            return false;
        }
        heardNanos = core.now();
        if (!from.equals(replica)) {
            replica = from;
            cutOff = false;
            core.announceRole();
        }
        return true;
    }

    /**
     * Counts the leader as heard now, because its host was monitored during quiescence.
     */
    void vouch() {
        heardNanos = core.now();
    }

    /**
     * Records whether the leader has reported losing its quorum, or its host is suspected.
     */
    void cutOff(boolean now) {
        cutOff = now;
    }

    boolean isCutOff() {
        return cutOff;
    }

    /**
     * Records a resignation.
     * @return whether it changed anything
     */
    boolean resigns(ReplicaId from) {
        boolean isNews = !from.equals(resigned) && (replica == null || from.equals(replica));
        if (isNews) {
            resigned = from;
            forget();
        }
        return isNews;
    }

    /**
     * Returns whether this term's leader has resigned.
     */
    boolean hasResigned() {
        return resigned != null;
    }

    void forget() {
        if (replica != null) {
            replica = null;
            core.announceRole();
        }
    }

    /**
     * Sets the leader to this replica or null in a role transition, which the caller announces.
     */
    void becomes(@Nullable ReplicaId self) {
        replica = self;
    }

    void newTerm() {
        replica = null;
        resigned = null;
    }
}
