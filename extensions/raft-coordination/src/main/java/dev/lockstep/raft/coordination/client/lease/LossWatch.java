package dev.lockstep.raft.coordination.client.lease;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Shows in constant time that none of many acquisitions has been lost. Not thread-safe.
 *
 * <p>An acquisition is lost with its lease, by a revocation, or at its maximum hold time. A client
 * takes a new lease only after the last one has ended, so all held acquisitions share one.
 */
public final class LossWatch {
    private @Nullable KeptLease lease;
    private long revocations;
    private @Nullable Acquisition firstToExpire;

    /** Watches a granted acquisition, or returns false if it is already lost. */
    public boolean add(Acquisition acquisition) {
        KeptLease under = Objects.requireNonNull(acquisition.lease);
        long revokedBefore = under.revocations.get();
        if (!acquisition.isHeld()) {
            return false;
        }
        if (lease == null) {
            lease = under;
            revocations = revokedBefore;
        }
        if (acquisition.maxHoldNanos > 0
                && (firstToExpire == null
                        || expiryNanos(acquisition) - expiryNanos(firstToExpire) < 0)) {
            firstToExpire = acquisition;
        }
        return true;
    }

    private static long expiryNanos(Acquisition acquisition) {
        return acquisition.grantedNanos + acquisition.maxHoldNanos;
    }

    /** Returns false only if no watched acquisition has been lost. Once true, it stays true. */
    public boolean mayHaveLoss() {
        return lease != null
                && (!lease.isValid()
                        || lease.revocations.get() != revocations
                        || (firstToExpire != null && firstToExpire.exceedsHoldTime()));
    }
}
