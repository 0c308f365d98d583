package dev.lockstep.raft.core.role;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.health.Health;
import dev.lockstep.raft.core.log.LogView;
import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.progress.ProgressTracker;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.core.state.TermState;
import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.message.HeartbeatReply;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.ReachProbe;
import dev.lockstep.raft.message.RequestReadIndex;
import dev.lockstep.raft.message.RequestSleep;
import dev.lockstep.raft.message.SleepReply;
import dev.lockstep.raft.model.NodeId;
import java.util.ArrayList;
import java.util.List;

/**
 * The leader's side of quiescence. When the group has been idle for a while and all members have
 * the whole committed log, the leader sends {@link RequestSleep} instead of a heartbeat. Once all
 * agree, it stops sending heartbeats and checking its quorum.
 *
 * <p>Safety does not depend on quiescence, which only stops timers. Reads still need a round of
 * heartbeats, and leases expire as usual. One replica that wakes up wakes the rest: a leader sends
 * heartbeats, and a follower notifies its leader or eventually campaigns.
 *
 * <p>A disconnected minority is left out, so one dead host does not keep thousands of groups
 * active. The leader wakes when such a host reconnects.
 *
 * <p>If the followers have not agreed within half an election timeout, heartbeats resume. A host
 * that has never connected keeps its groups active, as does a non-member waiting to be added. Open
 * sessions wake a group periodically.
 *
 * <p>A client request keeps the group active for {@code sleepAfter}; other activity does so for one
 * election timeout. A waking leader delays transfers and membership changes for up to half an
 * election timeout while followers respond. A waking follower refuses votes for an election
 * timeout.
 */
public final class LeaderQuiescence {
    private final Environment env;
    private final TermState terms;
    private final Outbox outbox;
    private final Health health;
    private final LogView log;
    private final Leader leader;
    private final ProgressTracker followers;
    private long lastActivityNanos = Long.MIN_VALUE;

    /** Identifies the current request. Also incremented to invalidate its responses. */
    private long attempt;

    private boolean asking;
    private long askedNanos;
    private boolean quiescent;

    /** Whether some follower has not responded since quiescence ended. */
    private boolean waking;

    private long wokenNanos;

    /** The requests that wait until the leader knows which followers are alive. */
    private List<Event> postponed = List.of();

    LeaderQuiescence(
            Environment env,
            TermState terms,
            Outbox outbox,
            Health health,
            LogView log,
            Leader leader,
            ProgressTracker followers) {
        this.env = env;
        this.terms = terms;
        this.outbox = outbox;
        this.health = health;
        this.log = log;
        this.leader = leader;
        this.followers = followers;
        onActivity(false);
    }

    boolean isQuiescent() {
        return quiescent;
    }

    /** Returns whether a request is outstanding, during which no heartbeat may be sent. */
    boolean isAsking() {
        return asking;
    }

    /** Returns whether an event is activity that ends quiescence. */
    public static boolean isActivity(Event event) {
        if (event instanceof Event.Received received) {
            Message message = received.message();
            if (message instanceof FoundingState reply) {
                return !reply.answer() || reply.founding() != null; // else the host lacks the group
            }
            if (message instanceof ReachProbe probe) {
                // A witness relays probes only for a leader that does not hear this replica.
                return received.from().isWitness() && !probe.response();
            }
            return !(message instanceof HeartbeatReply
                    || message instanceof AppendAccepted
                    || message instanceof RequestSleep
                    || message instanceof SleepReply);
        }
        return event instanceof Event.Proposing
                || event instanceof Event.Read
                || event instanceof Event.Transfer
                || event instanceof Event.ChangeMembership
                || event instanceof Event.CompareStates
                || event instanceof Event.CompareUrgently
                || event instanceof Event.CompareLearners
                || event instanceof Event.WriteRefused
                || event instanceof Event.EntryCorrupt;
    }

    /** Returns whether an event is a client request, local or forwarded. */
    public static boolean isClientRequest(Event event) {
        if (event instanceof Event.Received received) {
            return received.message() instanceof ForwardProposal
                    || received.message() instanceof RequestReadIndex;
        }
        return event instanceof Event.Proposing
                || event instanceof Event.Read
                || event instanceof Event.Transfer
                || event instanceof Event.ChangeMembership;
    }

    /**
     * Keeps the leader active: for the full idle period after a client request, otherwise for one
     * election timeout. A briefly slow host would otherwise keep thousands of groups active, which
     * would slow it further.
     *
     * @return whether the leader was quiescent
     */
    boolean onActivity(boolean byClient) {
        long quietNanos = env.options().sleepAfter().toNanos();
        if (quietNanos == 0) {
            lastActivityNanos = env.now(); // sleepAfter may be set later
            return false;
        }
        boolean wasQuiescent = quiescent;
        long timeout = env.electionTimeoutNanos();
        lastActivityNanos =
                byClient
                        ? env.now()
                        : Math.max(lastActivityNanos, env.now() - (quietNanos - timeout));
        attempt += asking || quiescent ? 1 : 0;
        asking = false;
        quiescent = false;
        if (wasQuiescent) {
            waking = true;
            wokenNanos = env.now();
            followers.resetSilence();
            health.disk.resetIdleTime(env.now());
        }
        return wasQuiescent;
    }

    /** Tries to quiesce before a round of heartbeats, and returns whether to skip that round. */
    boolean replacesHeartbeats() {
        if (asking) {
            if (env.now() - askedNanos < env.electionTimeoutNanos() / 2) {
                return true;
            }
            onActivity(false); // timed out; heartbeats wake the followers that agreed
            return false;
        }
        long quietNanos = env.options().sleepAfter().toNanos();
        if (quietNanos == 0 || env.now() - lastActivityNanos < quietNanos || !leader.isSettled()) {
            return false;
        }
        attempt++;
        asking = true;
        askedNanos = env.now();
        for (Progress follower : followers) {
            // A follower that is left out may lack entries, and may reconnect before this host
            // notices. It would read the request as proof that it had lost acknowledged entries.
            if (follower.match() == log.lastIndex()) {
                outbox.send(
                        follower.replica, new RequestSleep(terms.current(), log.last(), attempt));
            }
        }
        quiesceIfAllAgree();
        return true;
    }

    void onReply(Progress follower, SleepReply reply) {
        if (!reply.asleep()) {
            leader.onActivity(follower.replica, false);
        } else if (asking && reply.attempt() == attempt) {
            follower.quiesced(attempt);
            quiesceIfAllAgree();
        }
    }

    private void quiesceIfAllAgree() {
        if (!followers.reachesQuorum(env::isReachable)) {
            return; // the quorum was just lost, and no later event would wake the leader
        }
        for (Progress follower : followers) {
            if (!follower.quiescedIn(attempt) && !followers.isDisconnected(follower)) {
                return;
            }
        }
        asking = false;
        quiescent = true;
    }

    // ---- waking ----

    /** Returns whether the leader is quiescent, or about to be, without this host's agreement. */
    boolean leavesOut(NodeId host) {
        if (asking || quiescent) {
            for (Progress follower : followers) {
                if (follower.replica.node().equals(host) && !follower.quiescedIn(attempt)) {
                    return true;
                }
            }
        }
        return false;
    }

    /**
     * Postpones a request that depends on follower liveness, if quiescence has only just ended.
     *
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
                    env.now() - wokenNanos < env.electionTimeoutNanos() / 2
                            && !followers.areAllHeardSince(wokenNanos);
        }
        return waking;
    }

    /** Removes and returns the postponed requests once they need not wait any longer. */
    List<Event> takePostponed(boolean anyway) {
        if (postponed.isEmpty() || (isWaking() && !anyway)) {
            return List.of();
        }
        List<Event> all = postponed;
        postponed = List.of();
        return all;
    }
}
