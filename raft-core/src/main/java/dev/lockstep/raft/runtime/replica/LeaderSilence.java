package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.RequestVote;
import dev.lockstep.raft.message.Resignation;
import dev.lockstep.raft.message.TimeoutNow;
import dev.lockstep.raft.model.ReplicaId;
import org.jspecify.annotations.Nullable;

/**
 * Tells a leader that failed from one that transferred leadership. Only the second will reply to
 * the proposals that were forwarded to it. Confined to the core loop.
 */
final class LeaderSilence {
    /** How a leader has said that it stops leading. */
    enum Farewell {
        NONE,
        TRANSFER,
        RESIGNATION
    }

    /** The latest known leader, which is kept during an election. */
    private @Nullable ReplicaId leader;

    private long heardNanos;
    private boolean challenged;
    private Farewell farewell = Farewell.NONE;

    /** When the election began. A leader that has stepped down has no reason to send anything. */
    private long lostNanos = Long.MAX_VALUE;

    private @Nullable ReplicaId suspect;
    private long deadlineNanos;

    /** Returns whether messages from the replica must be reported to {@link #heard}. */
    boolean watches(ReplicaId from) {
        return from.equals(leader) || from.equals(suspect);
    }

    void heard(ReplicaId from, long nowNanos) {
        if (from.equals(suspect)) {
            suspect = null;
        }
        if (from.equals(leader)) {
            challenged = false;
            heardNanos = nowNanos;
        }
    }

    /** Records a vote request that is not part of a transfer. */
    void challenged() {
        challenged = true;
    }

    /** Returns whether such a request has arrived since the leader's last message. */
    boolean isChallenged() {
        return challenged;
    }

    /** Records a message, if it ends the leadership of the present term. */
    void noteFarewell(Message message, long term) {
        if ((message instanceof TimeoutNow order && order.term() == term)
                || (message instanceof RequestVote vote && vote.transfer() && vote.term() > term)) {
            farewell = Farewell.TRANSFER;
        } else if (message instanceof Resignation resignation && resignation.term() == term) {
            farewell = Farewell.RESIGNATION;
        }
    }

    Farewell farewell() {
        return farewell;
    }

    @Nullable ReplicaId leader() {
        return leader;
    }

    /** Returns how long the latest leader was silent while this replica followed it. */
    long nanos(long nowNanos) {
        return Math.min(lostNanos, nowNanos) - heardNanos;
    }

    void leaderChanged(@Nullable ReplicaId next, long nowNanos) {
        if (next == null) {
            lostNanos = Math.min(lostNanos, nowNanos);
        } else {
            leader = next;
            farewell = Farewell.NONE;
            challenged = false;
            lostNanos = Long.MAX_VALUE;
            heardNanos = nowNanos;
        }
    }

    /** Treats the latest leader as failed unless it is heard before the given time. */
    void suspect(long untilNanos) {
        suspect = leader;
        deadlineNanos = untilNanos;
    }

    /** Returns when {@link #takeFailed} is due, or {@code Long.MAX_VALUE}. */
    long deadlineNanos() {
        return suspect == null ? Long.MAX_VALUE : deadlineNanos;
    }

    /** Returns, once, the former leader that stayed silent until its deadline, or null. */
    @Nullable ReplicaId takeFailed(long nowNanos) {
        if (nowNanos < deadlineNanos()) {
            return null;
        }
        ReplicaId failed = suspect;
        suspect = null;
        return failed;
    }
}
