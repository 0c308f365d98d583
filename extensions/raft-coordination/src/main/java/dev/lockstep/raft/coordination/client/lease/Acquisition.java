package dev.lockstep.raft.coordination.client.lease;

import dev.lockstep.raft.coordination.state.InspectionFormat;
import dev.lockstep.raft.coordination.state.lease.PermitRequest;
import dev.lockstep.raft.spi.Clock;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** One request for permits, from its start to its release. Public methods are thread-safe. */
public final class Acquisition {
    final PermitRequest request;
    final boolean waits;

    /** 0 if there is no limit. */
    final long maxHoldNanos;

    /** Whether the application receives it in a callback, which may have to wait. */
    final boolean forCallback;

    final long startNanos;
    private final Clock clock;
    final CompletableFuture<Boolean> granted = new CompletableFuture<>();
    final CompletableFuture<Void> ended = new CompletableFuture<>();
    final CompletableFuture<Void> lost = new CompletableFuture<>();
    volatile @Nullable KeptLease lease;
    volatile long grantedNanos;
    volatile long token;
    volatile boolean released;
    volatile @Nullable String lossReason;

    // Confined to the loop.
    long sequence;

    /** Whether the group has been asked to pass its permits on. */
    boolean withdrawn;

    boolean queued;
    boolean overdue;

    /** The lease under which it was revoked before the response with its token arrived. */
    @Nullable KeptLease revokedUnder;

    Acquisition(
            PermitRequest request,
            boolean waits,
            long maxHoldNanos,
            boolean forCallback,
            Clock clock) {
        this.forCallback = forCallback;
        startNanos = clock.nanoTime();
        this.maxHoldNanos = maxHoldNanos;
        this.clock = clock;
        this.request = request;
        this.waits = waits;
    }

    /** Completes on the loop, with whether the permits were granted. */
    public CompletableFuture<Boolean> granted() {
        return granted;
    }

    /** Completes on the loop once this acquisition is denied, released or lost. */
    public CompletableFuture<Void> ended() {
        return ended;
    }

    public CompletableFuture<Void> lost() {
        return lost;
    }

    /** Returns why it was lost, as a clause that follows "because". */
    public String lossReason() {
        String reason = lossReason;
        if (reason != null) {
            return reason;
        }
        return exceedsHoldTime() ? holdTimeReason() : "its lease ended";
    }

    String description() {
        return InspectionFormat.kindOf(request.queue()) + " " + request.name();
    }

    String holdTimeReason() {
        return "it exceeded its maximum hold time of " + maxHoldNanos / 1_000_000 + " ms";
    }

    public long token() {
        return token;
    }

    /** Reads the clock, because a holder can run before the timers do after a pause. */
    public boolean isHeld() {
        return isGranted() && !exceedsHoldTime();
    }

    boolean exceedsHoldTime() {
        return maxHoldNanos > 0 && clock.nanoTime() - grantedNanos >= maxHoldNanos;
    }

    boolean isGranted() {
        // The lease no longer changes once there is a token.
        return token > 0 && Objects.requireNonNull(lease).isValid() && !released;
    }
}
