package dev.lockstep.raft.transport.netty.flow;

import dev.lockstep.raft.spi.Lane;
import java.util.ArrayDeque;

/**
 * Limits the bulk data in flight on one connection. A heartbeat cannot overtake bytes that the
 * socket has accepted, and kernels and proxies accept many seconds' worth on a slow link.
 *
 * <p>The sender follows bulk data with probes, which the peer acknowledges in order. The window is
 * {@link #MIN_BYTES} plus the bytes acknowledged within the horizon, which is the round trip time
 * of the empty link plus an allowance for queueing. It therefore about doubles with each round trip
 * until the link is full, follows the bandwidth from then on, and closes when the link is idle.
 *
 * <p>Not thread-safe.
 *
 * <p>{@code SendWindowTest} and {@code SlowLinkTest} test this mechanism.
 */
public final class SendWindow {
    private static final int MIN_BYTES = 16 * 1024;
    private static final int PIECES_PER_WINDOW = 4;

    /**
     * Each probe costs the peer a message, so on a fast link one covers several appends. A probe
     * per 64 KiB cost a message for each large append.
     */
    private static final int MAX_UNPROBED_BYTES = 512 * 1024;

    /**
     * This much data could delay a heartbeat noticeably if the link suddenly became slow. A control
     * frame that follows this much unprobed data gets a probe ahead of it.
     */
    private static final int SIGNIFICANT_BYTES = 64 * 1024;

    private static final long MILLI = 1_000_000;
    private static final long MIN_QUEUEING_NANOS = 150 * MILLI;
    private static final long MAX_QUEUEING_NANOS = 400 * MILLI;
    private static final long MAX_ROUND_TRIP_NANOS = 1_000 * MILLI;

    /**
     * A full link is drained once per epoch, to tell a longer route from a longer queue. Epochs are
     * aligned, so connections that share this host's uplink drain together.
     */
    private static final long EPOCH_NANOS = 5_000 * MILLI;

    private record Probe(long sentNanos, long bytes, long logPosition) {}

    private record Credit(long acknowledgedNanos, long bytes) {}

    private final ArrayDeque<Probe> probes = new ArrayDeque<>();
    private final ArrayDeque<Credit> credits = new ArrayDeque<>();
    private final Backlog log = new Backlog();
    private long logPosition;
    private long windowBytes = MIN_BYTES;
    private long probedBytes;
    private long unprobedBytes;
    private long sentNanos;
    private long heardNanos;
    private long roundTripNanos;
    private long epoch;
    private Phase phase = Phase.MEASURING;

    private enum Phase {
        /** The next acknowledgement gives the round trip time of the empty link. */
        MEASURING,
        SENDING,
        /** Nothing is sent until all probes are acknowledged. */
        DRAINING
    }

    public SendWindow(long nowNanos) {
        sentNanos = nowNanos;
        heardNanos = nowNanos;
        epoch = Math.floorDiv(nowNanos, EPOCH_NANOS);
    }

    /** Records a message that has entered the send queue. */
    public void queued(Lane lane, long bytes, long nowNanos) {
        if (lane == Lane.LOG) {
            log.add(bytes, nowNanos);
        }
    }

    /** Returns how many bytes may be sent in one piece, or 0 until the next acknowledgement. */
    public long allowance(long nowNanos) {
        while (!credits.isEmpty()
                && nowNanos - credits.getFirst().acknowledgedNanos > horizonNanos()) {
            windowBytes -= credits.removeFirst().bytes;
        }
        return phase == Phase.DRAINING || probedBytes >= windowBytes ? 0 : pieceBytes();
    }

    private long pieceBytes() {
        boolean measuresEmptyLink = phase == Phase.MEASURING && probes.isEmpty();
        return (measuresEmptyLink ? MIN_BYTES : windowBytes) / PIECES_PER_WINDOW;
    }

    /** The window grows exponentially only if the horizon spans two round trips. */
    private long horizonNanos() {
        return roundTripNanos
                + Math.max(
                        MIN_QUEUEING_NANOS, Math.min(roundTripNanos * 5 / 4, MAX_QUEUEING_NANOS));
    }

    /** Records a piece of bulk data, and returns whether a probe must follow it. */
    public boolean sent(Lane lane, long bytes, long nowNanos) {
        if (nowNanos - sentNanos > horizonNanos()) {
            unprobedBytes = 0; // they say nothing about the current bandwidth
        }
        sentNanos = nowNanos;
        unprobedBytes += bytes;
        if (unprobedBytes < probeIntervalBytes()) {
            sentUnprobed(lane, bytes);
            return false;
        }
        logPosition += lane == Lane.LOG ? bytes : 0;
        probe(nowNanos);
        return true;
    }

    /** A link that has started to queue is probed closely. */
    private long probeIntervalBytes() {
        return Math.min(
                pieceBytes(),
                probes.size() < PIECES_PER_WINDOW ? MAX_UNPROBED_BYTES : SIGNIFICANT_BYTES);
    }

    /** Records a control frame, and returns whether a probe must precede it. */
    public boolean sendingControl(long nowNanos) {
        boolean needsProbe = unprobedBytes >= SIGNIFICANT_BYTES;
        if (needsProbe) {
            probe(nowNanos);
        }
        return needsProbe;
    }

    /** Records a probe that follows all data sent so far. */
    public void probe(long nowNanos) {
        probes.addLast(new Probe(nowNanos, unprobedBytes, logPosition));
        probedBytes += unprobedBytes;
        unprobedBytes = 0;
    }

    public int unacknowledgedProbes() {
        return probes.size();
    }

    /** Returns whether everything that was sent counts as delivered. */
    private boolean isDelivered() {
        return probes.isEmpty() && unprobedBytes < SIGNIFICANT_BYTES;
    }

    /**
     * Records bulk data that no probe follows. A little counts as delivered with the data before
     * it.
     */
    private void sentUnprobed(Lane lane, long bytes) {
        logPosition += lane == Lane.LOG ? bytes : 0;
        if (isDelivered()) {
            log.deliveredUpTo(logPosition);
        }
    }

    /** Records the acknowledgement of the oldest probe, if there is one. */
    public void acknowledged(long nowNanos) {
        heard(nowNanos);
        Probe probe = probes.pollFirst();
        if (probe == null) {
            return;
        }
        probedBytes -= probe.bytes;
        windowBytes += probe.bytes;
        credits.addLast(new Credit(nowNanos, probe.bytes));
        log.deliveredUpTo(isDelivered() ? logPosition : probe.logPosition);
        sample(nowNanos - probe.sentNanos, Math.floorDiv(nowNanos, EPOCH_NANOS));
    }

    private void sample(long nanos, long currentEpoch) {
        if (phase == Phase.MEASURING) {
            roundTripNanos = MAX_ROUND_TRIP_NANOS;
            phase = Phase.SENDING;
        } else if (currentEpoch != epoch && nanos > roundTripNanos + MIN_QUEUEING_NANOS / 2) {
            phase = Phase.DRAINING;
        }
        epoch = currentEpoch;
        roundTripNanos = Math.min(roundTripNanos, nanos);
        if (phase == Phase.DRAINING && probes.isEmpty()) {
            phase = Phase.MEASURING;
        }
    }

    /** Records a sign that the peer is reading. */
    public void heard(long nowNanos) {
        heardNanos = nowNanos;
    }

    /** Returns how long the data that the peer is reading has been in flight, or 0. */
    public long delayNanos(long nowNanos) {
        return probes.isEmpty() || nowNanos - heardNanos > ReceiveDelay.MAX_GAP_NANOS
                ? 0
                : Math.max(0, heardNanos - probes.getFirst().sentNanos);
    }

    /** Returns the age of the oldest undelivered message of the log lane, or 0. */
    public long logBacklogNanos(long nowNanos) {
        return log.ageNanos(nowNanos);
    }
}
