package dev.lockstep.raft.core;

/**
 * Tracks stalls of this replica's disk and state machine. A heartbeat proves only that a thread is running, so every response also reports the current stall. A full disk counts as stalled for at least an election timeout, so its replica gives up leadership and is not chosen as a successor.
 */
final class Health {
    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final long ROOM = Long.MIN_VALUE;

    /**
     * When the disk became full, or {@link #ROOM}.
     */
    private long fullSinceNanos = ROOM;

    final Stall disk = new Stall();
    final Stall machine = new Stall();
    private final RaftCore core;

    Health(RaftCore core) {
        this.core = core;
    }

    void diskFull(boolean now) {
        fullSinceNanos = !now ? ROOM : fullSinceNanos == ROOM ? core.now() : fullSinceNanos;
    }

    long stalledNanos() {
        return Math.max(disk.nanos(core.now()), acknowledgedStallNanos());
    }

    /**
     * Returns the stall to report in an acknowledgement, which itself proves that the disk responds.
     */
    long acknowledgedStallMillis() {
        return acknowledgedStallNanos() / NANOS_PER_MILLI;
    }

    private long acknowledgedStallNanos() {
        long full =
                fullSinceNanos == ROOM
                        ? 0
                        : Math.max(
                                core.options.electionTimeout().toNanos(),
                                core.now() - fullSinceNanos);
        return Math.max(full, machine.nanos(core.now()));
    }

    /**
     * Returns whether disk and state machine have no pending work and the disk is not full.
     */
    boolean isIdle() {
        return disk.isIdle() && machine.isIdle() && fullSinceNanos == ROOM;
    }

    long stalledMillis() {
        return stalledNanos() / NANOS_PER_MILLI;
    }

    /**
     * Returns whether the disk has been idle for so long that it should be probed.
     */
    boolean diskIsUnknown() {
        return disk.idleNanos(core.now()) >= 2 * core.options.electionTimeout().toNanos();
    }
}
