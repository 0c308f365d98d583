package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.peer.PeerRequest.NodeRole;

/**
 * Records whether a group relies on the local replica. An empty replica cannot tell from its own
 * log whether it is new or replaces a lost one, so it asks the leader. This affects health reports,
 * never the protocol. Thread-safe.
 */
public final class Participation {
    /** How the replica came to this host. */
    public enum Origin {
        UNKNOWN,
        /** It was a member when it was opened, and has its data. */
        STORED,
        /** It was reset, or the leader counts its node as a voter although it is none. */
        LOST,
        /** It was lost, and is a member again. */
        REPLACED,
        /** The leader did not count its node as a voter. */
        NEW
    }

    private volatile Origin origin = Origin.UNKNOWN;
    private volatile boolean member;
    private volatile boolean voter;
    private volatile boolean addedToServingHost;
    private volatile long presumedNewUntilNanos = Long.MIN_VALUE;

    public Origin origin() {
        return origin;
    }

    /** Returns whether its own configuration has it as a member that awaits no promotion. */
    public boolean isMember() {
        return member;
    }

    public boolean isVoter() {
        return voter;
    }

    public boolean wasAddedToServingHost() {
        return addedToServingHost;
    }

    /** Returns whether the replica is new, or is taken for new while the leader is being asked. */
    public boolean isNew(long nowNanos) {
        Origin known = origin;
        return known == Origin.NEW || (known == Origin.UNKNOWN && nowNanos < presumedNewUntilNanos);
    }

    public void addedToServingHost() {
        addedToServingHost = true;
    }

    public void presumeNewUntil(long nanos) {
        presumedNewUntilNanos = nanos;
    }

    /**
     * Records the role that the leader reports. A lost voter is a learner while it is replaced, so
     * only its removal makes it new.
     */
    public synchronized void leaderReported(NodeRole role) {
        if (origin == Origin.UNKNOWN) {
            // A host that restarts during a replacement has forgotten that it was a voter.
            boolean mayReplace = role == NodeRole.COMPLETING && !addedToServingHost;
            origin = role == NodeRole.VOTER || mayReplace ? Origin.LOST : Origin.NEW;
        } else if (origin == Origin.LOST && role == NodeRole.NONE) {
            origin = Origin.NEW;
        }
    }

    synchronized void configured(Membership members, ReplicaId self, boolean isFromDisk) {
        member = members.contains(self) && !members.joining().contains(self);
        voter = members.isVoter(self);
        if (isFromDisk && member) {
            origin = Origin.STORED;
        } else if (origin == Origin.LOST && member) {
            origin = Origin.REPLACED;
        }
    }

    synchronized void reset() {
        origin = Origin.LOST;
        member = false;
        voter = false;
    }
}
