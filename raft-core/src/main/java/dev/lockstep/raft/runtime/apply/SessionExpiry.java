package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.applied.SessionChange;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import java.util.function.Consumer;

/**
 * Decides when the leader proposes to expire idle sessions (§6.3). Only the committed entry expires
 * them, so they end at the same index on every replica. Confined to the core loop.
 */
public final class SessionExpiry {
    private final RaftOptions options;
    private final Applier applier;
    private final Consumer<Payload> proposer;
    private final long intervalNanos;
    private boolean leads;
    private long nextNanos;

    /** Creates the timer. {@code proposer} receives the entry's payload on the apply thread. */
    public SessionExpiry(RaftOptions options, Applier applier, Consumer<Payload> proposer) {
        this.options = options;
        this.applier = applier;
        this.proposer = proposer;
        // Check within a fraction of the session timeout, but leave time for one entry to commit
        // before the next is proposed.
        this.intervalNanos =
                Math.max(
                        options.electionTimeout().toNanos(),
                        options.sessionTimeout().toNanos() / 16);
    }

    /** Records whether this replica is the leader. */
    public void leads(boolean value, long nowNanos) {
        leads = value;
        nextNanos = nowNanos + intervalNanos;
    }

    /** Returns when a quiescent leader must check again, which is never if no session is open. */
    public long deadlineNanos() {
        return leads && applier.hasSessions() ? nextNanos : Long.MAX_VALUE;
    }

    /**
     * Runs a check if one is due. An active leader calls this at least once per heartbeat.
     *
     * @param entryMillis the timestamp that a new entry would get; log time can be hours ahead of
     *     the wall clock, so using the clock would delay expiry by as much
     */
    public void drain(long nowNanos, long entryMillis) {
        if (leads && nowNanos - nextNanos >= 0) {
            nextNanos = nowNanos + intervalNanos;
            long idleMillis = Math.max(1, options.sessionTimeout().toMillis());
            applier.checkIdleSessions(
                    entryMillis,
                    idleMillis,
                    () -> proposer.accept(new SessionChange.Expire(idleMillis).encode()));
        }
    }
}
