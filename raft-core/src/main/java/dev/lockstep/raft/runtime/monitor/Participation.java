package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.peer.PeerRequest.NodeRole;
import dev.lockstep.raft.spi.Clock;

/**
 * Records whether a group relies on the local replica. An empty replica cannot tell from its own
 * log whether it is new or replaces a lost one, so it asks the leader. This affects health reports,
 * never the protocol. Thread-safe.
 *
 * <p>Until the leader responds, a replica that was added to a serving host is presumed new, for a
 * time that {@code HostGroups} sets. A host that receives a moved replica therefore stays ready
 * while it asks. {@code MovingReplicaReadinessTest} asserts the effect.
 */
public final class Participation {
    /**
     * A state machine that tracks how the replica came to this host. It starts at {@code UNKNOWN}.
     *
     * <pre>
     * From     To        When
     * any      STORED    the configuration on disk has the replica as a member
     * any      LOST      the replica is reset
     * UNKNOWN  LOST      the leader reports VOTER, or COMPLETING unless added to a serving host
     * UNKNOWN  NEW       the leader reports anything else
     * LOST     NEW       the leader reports NONE
     * LOST     REPLACED  a later configuration has the replica as a member
     * </pre>
     */
    public enum OriginState {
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

    private volatile OriginState origin = OriginState.UNKNOWN;
    private volatile boolean member;
    private volatile boolean voter;
    private volatile boolean addedToServingHost;
    private volatile long presumedNewUntilNanos = Long.MIN_VALUE;
    private volatile long waitsFromNanos = Long.MAX_VALUE;
    private volatile Runnable onFirstContact = () -> {};

    public OriginState origin() {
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

    /**
     * Returns whether the replica is new, or is presumed new.
     *
     * @param isUncontacted whether it is empty, and no host has told it of the group
     */
    public boolean isNew(long nowNanos, boolean isUncontacted) {
        OriginState known = origin;
        return known == OriginState.NEW
                || (known == OriginState.UNKNOWN
                        && (nowNanos < presumedNewUntilNanos
                                || (isUncontacted && nowNanos >= waitsFromNanos)));
    }

    public void addedToServingHost() {
        addedToServingHost = true;
    }

    public void presumeNewUntil(long nanos) {
        presumedNewUntilNanos = nanos;
    }

    /**
     * Presumes the replica new until its group contacts it, as it would a lost voter, and for a
     * grace period after that. A host that is starting first waits that long for the contact.
     */
    public void waitsToBeAdded(Clock clock, long graceNanos) {
        onFirstContact =
                () -> {
                    if (isNew(clock.nanoTime(), true)) {
                        presumeNewUntil(clock.nanoTime() + graceNanos);
                    }
                };
        waitsFromNanos = addedToServingHost ? Long.MIN_VALUE : clock.nanoTime() + graceNanos;
    }

    /**
     * Records the role that the leader reports. A lost voter is a learner while it is replaced, so
     * only its removal makes it new.
     */
    public synchronized void leaderReported(NodeRole role) {
        if (origin == OriginState.UNKNOWN) {
            // A host that restarts during a replacement has forgotten that it was a voter.
            boolean mayReplace = role == NodeRole.COMPLETING && !addedToServingHost;
            origin = role == NodeRole.VOTER || mayReplace ? OriginState.LOST : OriginState.NEW;
        } else if (origin == OriginState.LOST && role == NodeRole.NONE) {
            origin = OriginState.NEW;
        }
    }

    synchronized void configured(Membership members, ReplicaId self, boolean isFromDisk) {
        if (!isFromDisk) {
            onFirstContact.run();
        }
        onFirstContact = () -> {};
        member = members.contains(self) && !members.joining().contains(self);
        voter = members.isVoter(self);
        if (isFromDisk && member) {
            origin = OriginState.STORED;
        } else if (origin == OriginState.LOST && member) {
            origin = OriginState.REPLACED;
        }
    }

    synchronized void reset() {
        origin = OriginState.LOST;
        member = false;
        voter = false;
    }
}
