package dev.lockstep.raft.runtime.time;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.message.LogTimeReply;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.RequestPreVote;
import dev.lockstep.raft.message.RequestVote;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.loop.MessageSender;
import dev.lockstep.raft.runtime.peer.PeerRequest;
import dev.lockstep.raft.spi.Clock;

/**
 * Keeps a replica's {@link LogClock} in step with its group. Entries alone cannot do that: a
 * replica that restarts or joins does not know how old the last one is.
 *
 * <p>The exchange bypasses the core and has no timer, so it never ends quiescence. Nothing waits
 * for a reply, because a custom transport may drop it.
 *
 * <p>A follower sends {@code RequestLogTime} to each new leader, and every 10 s unless it is
 * quiescent. The reply and its round trip give an interval for the leader's time. The follower
 * moves its clock into that interval, which confirms it. A candidate that does not know the time
 * sends the request ahead of each vote request.
 *
 * <p>Confined to the core loop.
 */
public final class LogClockSync {
    private static final long INTERVAL_NANOS = 10_000_000_000L;

    /** A reply that takes longer is too imprecise to end the retries. */
    private static final long RETRY_NANOS = 250_000_000;

    private final CoreStatus core;
    private final Clock hostClock;
    private final MessageSender sender;
    private final LogClock clock;

    /** Whether this replica has led, or has received a confirmed time promptly. */
    private boolean precise;

    private long askedTerm;
    private long askedNanos;
    private long waitNanos;

    public LogClockSync(CoreStatus core, Clock hostClock, MessageSender sender) {
        this.core = core;
        this.hostClock = hostClock;
        this.sender = sender;
        long wallMillis = hostClock.wallMillis(); // first, so that a pause cannot put time ahead
        this.clock = new LogClock(hostClock.nanoTime(), wallMillis, core.newestTimestampMillis());
    }

    public LogClock clock() {
        return clock;
    }

    /** Updates the clock from the core's role and log, and returns the log time. */
    public long advance(long nowNanos, long wallMillis) {
        if (core.role() == Role.LEADER) {
            precise = true;
            clock.lead(nowNanos, wallMillis);
        } else {
            clock.follow(nowNanos);
        }
        clock.observe(nowNanos, core.newestTimestampMillis());
        return clock.millisAt(nowNanos);
    }

    /** Asks each new leader for its time, retries with backoff, and then asks periodically. */
    public void askLeaderIfDue(long nowNanos) {
        ReplicaId leader = core.leader();
        if (leader == null || core.role() != Role.FOLLOWER) {
            return;
        }
        if (askedTerm != core.term()) {
            askedTerm = core.term();
            waitNanos = RETRY_NANOS;
        } else if (nowNanos - askedNanos >= waitNanos && !core.isQuiescent()) {
            waitNanos = Math.min(2 * waitNanos, INTERVAL_NANOS);
        } else {
            return;
        }
        askedNanos = nowNanos;
        sender.sendSoon(leader, new PeerRequest.LogTime(nowNanos).toMessage());
    }

    /**
     * Sends a request ahead of a vote request, so that the voter's time arrives before its vote.
     */
    public void beforeSending(ReplicaId to, Message message) {
        if (!precise && (message instanceof RequestPreVote || message instanceof RequestVote)) {
            sender.sendSoon(to, new PeerRequest.LogTime(hostClock.nanoTime()).toMessage());
        }
    }

    public void onRequest(ReplicaId from, PeerRequest.LogTime request) {
        long now = hostClock.nanoTime();
        advance(now, hostClock.wallMillis());
        sender.sendSoon(from, clock.reply(request.id(), now));
    }

    public void onReply(ReplicaId from, LogTimeReply reply) {
        if (core.role() == Role.LEADER) {
            return; // entries already carry this replica's time
        }
        long now = hostClock.nanoTime();
        boolean fromLeader = from.equals(core.leader());
        if (clock.adjust(from.node(), fromLeader, reply, now)
                && now - reply.sentNanos() <= RETRY_NANOS) {
            precise = true;
            if (fromLeader) {
                waitNanos = INTERVAL_NANOS;
            }
        }
        clock.observe(now, core.newestTimestampMillis());
    }
}
