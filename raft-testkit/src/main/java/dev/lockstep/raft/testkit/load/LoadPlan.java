package dev.lockstep.raft.testkit.load;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.time.Duration;

/**
 * The sizes and speeds of one load run.
 *
 * <p>Sizes are nominal. To save CPU time, the run divides the state, the commands and every byte
 * limit by {@link #scale}, and the network multiplies payload sizes by it again. Durations and the
 * ratios between sizes are therefore those of the nominal system.
 *
 * <p>Sizes and durations are drawn log-uniformly, with extra weight on both ends of these ranges:
 *
 * <ul>
 *   <li>state: 1 MiB to 4 GiB; it grows from half that size
 *   <li>largest command: 1 to 64 MiB; {@code proposalTimeout} is raised if the link needs it
 *   <li>steady writes: from 64 bytes each; up to 50 per second and half of the link
 *   <li>link: 5 Mbit/s to 10 Gbit/s, but enough to carry the state in 40 s; 0.2 to 50 ms round trip
 *   <li>{@code apply}: 10 µs to 10 ms per command; 2 ms in 30% of the runs
 *   <li>one slow {@code snapshot()} call: 10 ms to 4 s
 *   <li>writing and restoring a snapshot: 200 MiB/s to 2 GiB/s
 *   <li>snapshot interval: 64 MiB to the size of the state
 * </ul>
 *
 * <p>The factor is at most 1,024. The production flow control sees real sizes, so transfers take
 * their real time. The 64 bytes of overhead per entry are not scaled, so small commands reach byte
 * limits early. The minimum of the default snapshot interval cannot be scaled either, so the
 * cluster uses a fixed interval and {@code SnapshotCostCheck} covers the default.
 *
 * @param stateBytes the size to which the state grows
 * @param commandBytes the size of the steady writes
 * @param maxCommandBytes the largest permitted command
 * @param linkBytesPerSecond the bandwidth of each link, in each direction
 * @param roundTripNanos the round-trip time of an idle link
 * @param writeShare the largest share of a link that the steady writes use
 * @param applyNanos the time to apply one command
 * @param snapshotPauseNanos the duration of one slow call to {@code snapshot()}
 * @param stateBytesPerSecond the speed of writing and of restoring a snapshot
 * @param snapshotIntervalBytes the log written between snapshots
 * @param keepsLog whether log is retained before the latest snapshot
 * @param joins whether the node that catches up is a new one, or else a restarted follower
 * @param burstOnFollower whether the burst is sent to a follower, or else to the leader
 */
record LoadPlan(
        long stateBytes,
        long commandBytes,
        long maxCommandBytes,
        long linkBytesPerSecond,
        long roundTripNanos,
        double writeShare,
        long applyNanos,
        long snapshotPauseNanos,
        long stateBytesPerSecond,
        long snapshotIntervalBytes,
        boolean keepsLog,
        boolean joins,
        boolean burstOnFollower) {
    static final long MILLI = 1_000_000;
    static final long SECOND = 1_000 * MILLI;
    static final long MIB = 1 << 20;

    /** One Mbit/s, in bytes per second. */
    private static final long MBIT = 125_000;

    /** The share of a link that a transfer must reach. */
    private static final double LINK_EFFICIENCY = 0.8;

    /** The largest share of the state machine's time that the steady writes use. */
    private static final double MAX_APPLY_SHARE = 0.3;

    /** The time allowed for connecting, finding the end of a log and changing the membership. */
    private static final long SETUP_NANOS = 3 * SECOND;

    // These limits bound a run's CPU time.
    private static final long MAX_TRANSFER_SECONDS = 40;
    private static final int MAX_WRITES_PER_SECOND = 50;
    private static final int MAX_BURST = 12_000;

    private static final int MAX_SCALE = 1024;

    static LoadPlan draw(SeededRandom random) {
        long state = between(random, MIB, 4096 * MIB);
        long slowestLink = Math.max(5 * MBIT, state / MAX_TRANSFER_SECONDS);
        long link = between(random, slowestLink, 12 * slowestLink);
        long maxCommand = random.nextBoolean() ? MIB : between(random, MIB, 64 * MIB);
        return new LoadPlan(
                state,
                between(random, state / 16_384, Math.min(maxCommand, link / 2)),
                maxCommand,
                link,
                between(random, MILLI / 5, 50 * MILLI),
                random.nextInt(10, 51) / 100.0,
                random.chance(0.3) ? 2 * MILLI : between(random, MILLI / 100, 10 * MILLI),
                between(random, 10 * MILLI, 4 * SECOND),
                between(random, 200 * MIB, 2048 * MIB),
                between(random, 64 * MIB, Math.max(64 * MIB, state)),
                random.chance(0.3),
                random.nextBoolean(),
                random.chance(0.3));
    }

    /** Draws each end of the range one time in five, and otherwise a log-uniform value. */
    private static long between(SeededRandom random, long min, long max) {
        return switch (random.nextInt(5)) {
            case 0 -> min;
            case 1 -> max;
            default -> (long) (min * StrictMath.pow((double) max / min, random.nextDouble()));
        };
    }

    /** Returns the number of nominal bytes that one simulated byte represents. */
    int scale() {
        return (int)
                Math.min(
                        MAX_SCALE,
                        Long.highestOneBit(4 * Math.max(stateBytes, maxCommandBytes) / MIB));
    }

    int scaled(long nominalBytes) {
        return (int) (nominalBytes / scale());
    }

    /** Returns the default options, scaled, with a timeout that the largest command can meet. */
    RaftOptions options() {
        RaftOptions defaults = RaftOptions.defaults();
        return defaults.with()
                .proposalTimeout(Duration.ofNanos(timeoutNanos()))
                .maxPayloadBytes(scaled(maxCommandBytes))
                .maxAppendBytes(scaled(defaults.maxAppendBytes()))
                .maxInflightBytes(scaled(defaults.maxInflightBytes()))
                .maxUncommittedBytes(scaled(defaults.maxUncommittedBytes()))
                .maxUnappliedBytes(scaled(defaults.maxUnappliedBytes()))
                .maxApplyingBytes(scaled(defaults.maxApplyingBytes()))
                .cacheBytes(scaled(defaults.cacheBytes()))
                .hostCacheBytes(scaled(defaults.hostCacheBytes()))
                .maxPendingBytes(scaled(defaults.maxPendingBytes()))
                .hostPendingBytes(scaled(defaults.hostPendingBytes()))
                .snapshotBytes(scaled(snapshotIntervalBytes))
                .keptLogBytes(keepsLog ? scaled(defaults.keptLogBytes()) : 0)
                .snapshotChunkBytes(scaled(defaults.snapshotChunkBytes()))
                .build();
    }

    /** Returns the proposal timeout. A forwarded command crosses two links. */
    long timeoutNanos() {
        return Math.max(
                RaftOptions.defaults().proposalTimeout().toNanos(),
                2 * sendNanos(maxCommandBytes) + SECOND);
    }

    /** Returns the time between steady writes, which the link and the state machine can sustain. */
    long writeIntervalNanos() {
        double link = replicateNanos(commandBytes) * LINK_EFFICIENCY / writeShare;
        return Math.max(
                SECOND / MAX_WRITES_PER_SECOND,
                (long) Math.max(link, applyNanos / MAX_APPLY_SHARE));
    }

    /**
     * Returns twice the commands that can be applied before they time out, if that is affordable.
     */
    int burstCommands() {
        long overload = 2 * timeoutNanos() / applyNanos;
        return overload <= MAX_BURST ? (int) overload : MAX_BURST / 20;
    }

    /** Returns the time to write or to restore a snapshot. */
    long serializeNanos(long bytes) {
        return (long) (1e9 * bytes / stateBytesPerSecond);
    }

    /** Returns the time allowed for receiving a snapshot. */
    long transferBoundNanos(long bytes) {
        return SETUP_NANOS + sendNanos(bytes);
    }

    /**
     * Returns the time allowed for catching up while the steady writes continue.
     *
     * @param initialNanos the time for the work that precedes the missed writes
     * @param entries the missed writes to receive and apply, apart from new ones
     */
    long catchUpBoundNanos(long initialNanos, long entries) {
        long entryNanos = Math.max(replicateNanos(commandBytes), applyNanos);
        long workNanos = initialNanos + entries * entryNanos;
        return (long) (workNanos / (1 - (double) entryNanos / writeIntervalNanos()));
    }

    /** Returns the link time allowed per command. At most one window is sent per round trip. */
    long replicateNanos(long bytes) {
        RaftOptions defaults = RaftOptions.defaults();
        long weight = bytes + (long) Entry.OVERHEAD_BYTES * scale();
        double windows = (double) weight / defaults.maxInflightBytes();
        return sendNanos(bytes + Entry.OVERHEAD_BYTES) + (long) (windows * roundTripNanos);
    }

    private long sendNanos(long bytes) {
        return (long) (1e9 * bytes / (LINK_EFFICIENCY * linkBytesPerSecond));
    }
}
