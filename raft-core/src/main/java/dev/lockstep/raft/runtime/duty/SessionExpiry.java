package dev.lockstep.raft.runtime.duty;

import dev.lockstep.raft.applied.SessionChange;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.apply.Applier;

/**
 * Decides when the leader proposes to expire idle sessions (§6.3). Only the committed entry expires
 * them, so they end at the same index on every replica.
 */
final class SessionExpiry implements Duty {
    /** A session outlives its timeout by at most one interval between checks. */
    private static final int CHECKS_PER_TIMEOUT = 100;

    private static final long MIN_INTERVAL_NANOS = 5_000_000;

    private final Leadership leader;
    private final Applier applier;
    private long nextNanos;
    private long checkedNanos;

    /** Whether a check is waiting on the apply queue. Cleared by the apply thread. */
    private volatile boolean checking;

    /** The applied index at the last check that proposed an entry. Set by the apply thread. */
    private volatile long proposedAtIndex = -1;

    SessionExpiry(Leadership leader, Applier applier) {
        this.leader = leader;
        this.applier = applier;
        this.nextNanos = leader.context().clock().nanoTime() + intervalNanos();
    }

    private long intervalNanos() {
        return Math.max(
                MIN_INTERVAL_NANOS,
                leader.options().sessionTimeout().toNanos() / CHECKS_PER_TIMEOUT);
    }

    @Override
    public long run(long nowNanos) {
        boolean hasSessions = applier.hasSessions();
        if (nowNanos - nextNanos >= 0) {
            nextNanos = nowNanos + intervalNanos();
            if (hasSessions && !isInFlight(nowNanos)) {
                check(nowNanos);
            }
        }
        return hasSessions ? nextNanos : NEVER;
    }

    private boolean isInFlight(long nowNanos) {
        return checking
                || (proposedAtIndex == leader.core().appliedIndex()
                        && nowNanos - checkedNanos < leader.options().electionTimeout().toNanos());
    }

    private void check(long nowNanos) {
        checking = true;
        checkedNanos = nowNanos;
        long appliedIndex = leader.core().appliedIndex();
        long idleMillis = Math.max(1, leader.options().sessionTimeout().toMillis());
        applier.checkIdleSessions(
                leader.logMillis(),
                idleMillis,
                needsEntry -> {
                    if (needsEntry) {
                        proposedAtIndex = appliedIndex;
                        Payload expire = new SessionChange.Expire(idleMillis).encode();
                        leader.post(() -> leader.propose(EntryKind.SESSION, expire));
                    }
                    checking = false;
                });
    }
}
