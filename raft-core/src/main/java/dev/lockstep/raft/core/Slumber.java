package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.HeartbeatReply;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.RequestReadIndex;
import dev.lockstep.raft.message.RequestSleep;
import dev.lockstep.raft.message.SleepReply;
import dev.lockstep.raft.model.NodeId;
import java.util.ArrayList;
import java.util.List;

/**
 * The leader's side of quiescence. When the group has been idle for a while and all members have the whole committed log, the leader sends {@link RequestSleep} instead of a heartbeat. Once all agree, it stops sending heartbeats and checking its quorum.
 *
 * <p>Safety does not depend on quiescence, which only stops timers. Reads still need a round of heartbeats, and leases expire as usual. One replica that wakes up wakes the rest: a leader sends heartbeats, and a follower notifies its leader or eventually campaigns.
 *
 * <p>A disconnected minority is left out, so one dead host does not keep thousands of groups active. The leader wakes when such a host reconnects.
 */
final class Slumber {
    private final RaftCore core;
    private final Leader leader;
    private final Followers followers;
    private long usedNanos = Long.MIN_VALUE;

    /**
     * Identifies the current request. Also incremented to invalidate its responses.
     */
    private long attempt;

    private boolean asking;
    private long askedNanos;
    private boolean asleep;

    /**
     * Whether some follower has not responded since quiescence ended.
     */
    private boolean waking;

    private long wokenNanos;

    /**
     * The requests that wait until the leader knows which followers are alive.
     */
    private List<Event> postponed = List.of();

    Slumber(RaftCore core, Leader leader, Followers followers) {
        this.core = core;
        this.leader = leader;
        this.followers = followers;
        used(false);
    }

    boolean isAsleep() {
        return asleep;
    }

    /**
     * Returns whether a request is outstanding, during which no heartbeat may be sent.
     */
    boolean isAsking() {
        return asking;
    }

    /**
     * Returns whether an event is activity that ends quiescence.
     */
    static boolean isUse(Event event) {
        if (event instanceof Event.Received received) {
            Message message = received.message();
            return !(message instanceof HeartbeatReply
                    || message instanceof AppendAccepted
                    || message instanceof RequestSleep
                    || message instanceof SleepReply);
        }
        return event instanceof Event.Propose
                || event instanceof Event.Read
                || event instanceof Event.Transfer
                || event instanceof Event.ChangeMembership
                || event instanceof Event.Unwritten
                || event instanceof Event.Damaged;
    }

    /**
     * Returns whether an event is a client request, local or forwarded.
     */
    static boolean isOfClient(Event event) {
        if (event instanceof Event.Received received) {
            return received.message() instanceof ForwardProposal
                    || received.message() instanceof RequestReadIndex;
        }
        return event instanceof Event.Propose
                || event instanceof Event.Read
                || event instanceof Event.Transfer
                || event instanceof Event.ChangeMembership;
    }

    /**
     * Keeps the leader active: for the full idle period after a client request, otherwise for one election timeout. A briefly slow host would otherwise keep thousands of groups active, which would slow it further.
     * @return whether the leader was quiescent
     */
    boolean used(boolean byClient) {
        long quietNanos = core.options.sleepAfter().toNanos();
        if (quietNanos == 0) {
            return false;
        }
        boolean slept = asleep;
        long timeout = core.options.electionTimeout().toNanos();
        usedNanos =
                byClient ? core.now() : Math.max(usedNanos, core.now() - (quietNanos - timeout));
        attempt += asking || asleep ? 1 : 0;
        asking = false;
        asleep = false;
        if (slept) {
            waking = true;
            wokenNanos = core.now();
            followers.excuseSilence();
            core.health.disk.excuse(core.now());
        }
        return slept;
    }

    /**
     * Tries to quiesce before a round of heartbeats, and returns whether to skip that round.
     */
    boolean takesTheirPlace() {
        if (asking) {
            if (core.now() - askedNanos < core.options.electionTimeout().toNanos() / 2) {
                return true;
            }
            used(false); // timed out; heartbeats wake the followers that agreed
            return false;
        }
        long quietNanos = core.options.sleepAfter().toNanos();
        if (quietNanos == 0 || core.now() - usedNanos < quietNanos || !isSettled()) {
            return false;
        }
        attempt++;
        asking = true;
        askedNanos = core.now();
        for (Progress follower : followers) {
            // A follower that is left out may lack entries, and may reconnect before this host
            // notices. It would read the request as proof that it had lost acknowledged entries.
            if (follower.match() == core.log.lastIndex()) {
                core.outbox.send(
                        follower.replica, new RequestSleep(core.term(), core.log.last(), attempt));
            }
        }
        sleepIfAllDo();
        return true;
    }

    /**
     * Returns whether neither this replica nor, as far as is known, a follower has pending work.
     */
    private boolean isSettled() {
        long last = core.log.lastIndex();
        return core.commits.applied() == last
                && core.disk.durableIndex() == last
                && core.health.isIdle()
                && core.snapshots.isIdle()
                && leader.isIdle()
                && followers.areSettled();
    }

    void onReply(Progress follower, SleepReply reply) {
        if (!reply.asleep()) {
            leader.onUse(follower.replica, false);
        } else if (asking && reply.attempt() == attempt) {
            follower.sleeps(attempt);
            sleepIfAllDo();
        }
    }

    private void sleepIfAllDo() {
        if (!leader.reachesQuorum(core::isReachable)) {
            return; // the quorum was just lost, and no later event would wake the leader
        }
        for (Progress follower : followers) {
            if (!follower.sleepsIn(attempt) && !followers.isGone(follower)) {
                return;
            }
        }
        asking = false;
        asleep = true;
    }

    // ---- waking ----

    /**
     * Returns whether the leader is quiescent, or about to be, without this host's agreement.
     */
    boolean leavesOut(NodeId host) {
        if (asking || asleep) {
            for (Progress follower : followers) {
                if (follower.replica.node().equals(host) && !follower.sleepsIn(attempt)) {
                    return true;
                }
            }
        }
        return false;
    }

    /**
     * Postpones a request that depends on follower liveness, if quiescence has only just ended.
     * @return whether it was postponed
     */
    boolean postpones(Event event) {
        if (!isWaking()) {
            return false;
        }
        List<Event> all = new ArrayList<>(postponed);
        all.add(event);
        postponed = all;
        return true;
    }

    private boolean isWaking() {
        if (waking) {
            waking =
                    core.now() - wokenNanos < core.options.electionTimeout().toNanos() / 2
                            && !followers.areAllHeardSince(wokenNanos);
        }
        return waking;
    }

    /**
     * Removes and returns the postponed requests once they need not wait any longer.
     */
    List<Event> takePostponed(boolean anyway) {
        if (postponed.isEmpty() || (isWaking() && !anyway)) {
            return List.of();
        }
        List<Event> all = postponed;
        postponed = List.of();
        return all;
    }
}
