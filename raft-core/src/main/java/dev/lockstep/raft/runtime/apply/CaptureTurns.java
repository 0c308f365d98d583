package dev.lockstep.raft.runtime.apply;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many groups of a host hold a captured copy of their state. A group takes a turn before
 * it captures, and ends the turn when it has released the copy. Turns are granted in order of
 * request, alternately to the groups that a caller or peer waits for and to the others.
 *
 * <p>A state machine may hang before it has captured anything, while its copy is processed, or in
 * earlier work that the copy waits for. Its turn then lapses, which means that it does not count.
 * Thread-safe.
 *
 * <p>Snapshots have three turns, one more than there are threads that write them. A turn lapses
 * after 1 s without a capture, after 10 s without output, or after waiting 10 s for running work of
 * its own group. Each turn that has lapsed in the same way adds that time again: after two, a third
 * lapses after 30 s without output. A {@linkplain Turn#watch watched} turn is also reported once it
 * has stalled, whether or not it has lapsed.
 *
 * <p>{@code SnapshotTurnsTest} and {@code CaptureTurnsTest} assert the limit on turns. The latter
 * and {@code StalledSnapshotTest} assert how long a snapshot can hang without a warning.
 */
public final class CaptureTurns {
    /**
     * The checks without progress after which a turn has stalled. A store's sync shows none, and a
     * minute lets it flush the whole default memory of the RocksDB stores, 256 MiB, at under 5
     * MiB/s.
     */
    private static final int STALL_CHECKS = 60;

    private static final long CHECK_NANOS = Duration.ofSeconds(1).toNanos();

    /** The checks without output after which the work on a copy counts as stuck. */
    private static final int STUCK_CHECKS = 10;

    /** Limits the stuck turns that lapse, because each keeps a copy and a thread. */
    private static final int MAX_STUCK = 16;

    private final int limit;
    private final Set<Turn> awaited = new LinkedHashSet<>();
    private final Set<Turn> routine = new LinkedHashSet<>();
    private final Set<Turn> holders = new LinkedHashSet<>();
    private final Set<Turn> lapsed = new LinkedHashSet<>();
    private final ObjLongConsumer<Runnable> timer;
    private volatile IntConsumer onStuck = change -> {};
    private boolean lastWasAwaited;
    private boolean isCheckScheduled;

    /**
     * Creates the turns.
     *
     * @param timer runs a task after a delay in nanoseconds; called on any thread
     */
    public CaptureTurns(int limit, ObjLongConsumer<Runnable> timer) {
        this.limit = limit;
        this.timer = timer;
    }

    /** Sets what receives 1 when a turn lapses with a stuck thread, and -1 when that turn ends. */
    public void onStuck(IntConsumer listener) {
        onStuck = listener;
    }

    public int limit() {
        return limit;
    }

    /** Returns the owners of the turns that count against the limit or hold a copy. */
    public synchronized List<Object> holders() {
        return Stream.concat(holders.stream(), lapsed.stream().filter(turn -> turn.hasCaptured))
                .map(turn -> turn.owner)
                .toList();
    }

    /**
     * Creates a turn for one capture.
     *
     * @param onGrant runs on any thread when the turn is granted after a wait
     */
    public Turn newTurn(Object owner, Runnable onGrant) {
        return new Turn(owner, onGrant);
    }

    private void grantWaiting() {
        for (Turn turn = grantNext(); turn != null; turn = grantNext()) {
            turn.onGrant.run();
        }
        scheduleCheck();
    }

    /** Schedules the next check, while any turn is held or has lapsed. */
    private void scheduleCheck() {
        synchronized (this) {
            if (isCheckScheduled || (holders.isEmpty() && lapsed.isEmpty())) {
                return;
            }
            isCheckScheduled = true;
        }
        timer.accept(this::check, CHECK_NANOS);
    }

    private void check() {
        synchronized (this) {
            isCheckScheduled = false;
            long stuck = lapsed.stream().filter(turn -> turn.hasCaptured).count();
            // Patience grows with each lapse, so that few pile up behind one stuck thread or disk.
            long captureChecks = 1 + lapsed.size() - stuck;
            long workChecks = stuck < MAX_STUCK ? STUCK_CHECKS * (1 + stuck) : Long.MAX_VALUE;
            lapsed.forEach(Turn::countIdleChecks);
            for (Turn turn : List.copyOf(holders)) {
                if (turn.countIdleChecks() > (turn.hasCaptured ? workChecks : captureChecks)) {
                    holders.remove(turn);
                    lapsed.add(turn);
                    if (turn.hasCaptured) {
                        onStuck.accept(1);
                    }
                }
            }
        }
        grantWaiting();
    }

    private synchronized @Nullable Turn grantNext() {
        if (holders.size() >= limit || (awaited.isEmpty() && routine.isEmpty())) {
            return null;
        }
        lastWasAwaited = routine.isEmpty() || (!awaited.isEmpty() && !lastWasAwaited);
        Set<Turn> queue = lastWasAwaited ? awaited : routine;
        Turn turn = queue.iterator().next();
        turn.grant();
        return turn;
    }

    /** One group's turn. */
    public final class Turn {
        private final Object owner;
        private final Runnable onGrant;
        private boolean granted;
        private boolean hasCaptured;

        /** Null until a thread works on the copy. */
        private volatile @Nullable LongSupplier progress;

        private BooleanSupplier isOwnerBusy = () -> false;
        private long lastProgress;
        private int idleChecks;

        /** Null unless the turn is watched. */
        private @Nullable IntConsumer onStall;

        private volatile boolean hasAdvanced;
        private int stallChecks;

        private Turn(Object owner, Runnable onGrant) {
            this.owner = owner;
            this.onGrant = onGrant;
        }

        /**
         * Takes the turn, or queues it if others must go first. May be repeated.
         *
         * @param isAwaited whether a caller or a peer waits for the capture
         * @return whether the owner may capture now
         */
        public boolean request(boolean isAwaited) {
            synchronized (CaptureTurns.this) {
                if (granted) {
                    return true;
                }
                if (holders.size() >= limit || !routine.isEmpty()) {
                    routine.add(this); // so that a request never delays a turn
                    if (isAwaited) {
                        awaited.add(this);
                    }
                    return false;
                }
                grant();
            }
            scheduleCheck();
            return true;
        }

        /** Counts one check, unless the copy waits for a free thread or its output has grown. */
        private int countIdleChecks() {
            LongSupplier work = progress;
            long now = work == null ? 0 : work.getAsLong();
            boolean advances = work == null ? !isOwnerBusy.getAsBoolean() : now != lastProgress;
            idleChecks = hasCaptured && advances ? 0 : idleChecks + 1;
            lastProgress = now;
            setStallChecks(onStall == null || idleChecks == 0 || hasAdvanced ? 0 : stallChecks + 1);
            hasAdvanced = false;
            return idleChecks;
        }

        private void setStallChecks(int checks) {
            boolean isStalled = checks >= STALL_CHECKS;
            if (onStall != null && isStalled != (stallChecks >= STALL_CHECKS)) {
                onStall.accept(isStalled ? 1 : -1);
            }
            stallChecks = checks;
        }

        /**
         * Starts the time for a stall, because the owner's work on the turn begins.
         *
         * @param listener receives 1 when the turn stalls, and -1 when it advances or ends. It is
         *     called under a lock, on any thread. Null ends the watch
         */
        public void watch(@Nullable IntConsumer listener) {
            synchronized (CaptureTurns.this) {
                setStallChecks(0);
                onStall = listener;
            }
        }

        /** Records progress that the output may not show yet. It prevents a stall, but no lapse. */
        public void advanced() {
            if (!hasAdvanced) { // a state machine may write byte by byte
                hasAdvanced = true;
            }
        }

        /** Records that a thread works on the copy. {@code output} must be thread-safe. */
        public void working(LongSupplier output) {
            progress = output;
            advanced();
        }

        private void grant() {
            awaited.remove(this);
            routine.remove(this);
            holders.add(this);
            granted = true;
        }

        /**
         * Records that the owner holds a copy, until {@link #end}.
         *
         * @param isOwnerBusy tells any thread whether the copy waits for other work of its owner
         */
        public void captured(BooleanSupplier isOwnerBusy) {
            synchronized (CaptureTurns.this) {
                this.isOwnerBusy = isOwnerBusy;
                hasCaptured = true;
                idleChecks = 0;
                advanced();
                lapsed.remove(this);
                grant();
            }
            scheduleCheck();
        }

        /** Ends the turn, unless the owner holds a copy. */
        public void cancel() {
            synchronized (CaptureTurns.this) {
                if (hasCaptured) {
                    return;
                }
                remove();
            }
            grantWaiting();
        }

        /** Ends the turn or withdraws the request. */
        public void end() {
            synchronized (CaptureTurns.this) {
                remove();
            }
            grantWaiting();
        }

        private void remove() {
            watch(null);
            awaited.remove(this);
            routine.remove(this);
            holders.remove(this);
            if (lapsed.remove(this) && hasCaptured) {
                onStuck.accept(-1);
            }
        }
    }
}
