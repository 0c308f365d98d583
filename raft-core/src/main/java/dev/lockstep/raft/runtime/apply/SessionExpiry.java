package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.applied.SessionChange;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.options.OptionsSource;
import java.util.function.Consumer;

/**
 * Decides when the leader proposes to expire idle sessions (§6.3). Only the committed entry expires
 * them, so they end at the same index on every replica. Confined to the core loop.
 */
public final class SessionExpiry {
    /** A session outlives its timeout by at most one interval between checks. */
    private static final int CHECKS_PER_TIMEOUT = 100;

    private static final long MIN_INTERVAL_NANOS = 5_000_000;

    private final OptionsSource source;
    private final Applier applier;
    private final Consumer<Payload> proposer;
    private final long intervalNanos;
    private boolean leads;
    private long nextNanos;

    /** Whether a check is waiting on the apply queue. Cleared by the apply thread. */
    private volatile boolean checking;

    /** The applied index at the last check that proposed an entry. Set by the apply thread. */
    private volatile long proposedAtIndex = -1;

    private long checkedNanos;

    /** Creates the timer. {@code proposer} receives the entry's payload on the apply thread. */
    public SessionExpiry(OptionsSource source, Applier applier, Consumer<Payload> proposer) {
        this.source = source;
        this.applier = applier;
        this.proposer = proposer;
        this.intervalNanos =
                Math.max(
                        MIN_INTERVAL_NANOS,
                        source.options().sessionTimeout().toNanos() / CHECKS_PER_TIMEOUT);
    }

    /** Records whether this replica is the leader. */
    public void leads(boolean value, long nowNanos) {
        leads = value;
        nextNanos = nowNanos + intervalNanos;
    }

    /** Returns when the leader must check again, which is never if no session is open. */
    public long deadlineNanos() {
        return leads && applier.hasSessions() ? nextNanos : Long.MAX_VALUE;
    }

    /**
     * Runs a check if one is due. An active leader calls this at least once per heartbeat.
     *
     * @param entryMillis the timestamp that a new entry would get
     */
    public void drain(long nowNanos, long entryMillis, long appliedIndex) {
        if (!leads || nowNanos - nextNanos < 0) {
            return;
        }
        nextNanos = nowNanos + intervalNanos;
        boolean inFlight =
                checking
                        || (proposedAtIndex == appliedIndex
                                && nowNanos - checkedNanos
                                        < source.options().electionTimeout().toNanos());
        if (inFlight || !applier.hasSessions()) {
            return;
        }
        checking = true;
        checkedNanos = nowNanos;
        long idleMillis = Math.max(1, source.options().sessionTimeout().toMillis());
        applier.checkIdleSessions(
                entryMillis,
                idleMillis,
                needsEntry -> {
                    if (needsEntry) {
                        proposedAtIndex = appliedIndex;
                        proposer.accept(new SessionChange.Expire(idleMillis).encode());
                    }
                    checking = false;
                });
    }
}
