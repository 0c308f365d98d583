package dev.lockstep.raft.runtime.apply;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many groups of a host hold a captured copy of their state. A group takes a turn before
 * it captures, and ends the turn when it has released the copy. Turns are granted in order of
 * request, alternately to the groups that a caller or peer waits for and to the others.
 *
 * <p>A state machine may hang before it has captured anything. Its turn then lapses, and counts
 * again from the capture. Thread-safe.
 */
public final class CaptureTurns {
    /** Multiplied by the number of lapsed turns, so that few pile up behind one stuck thread. */
    private static final long LAPSE_NANOS = Duration.ofSeconds(1).toNanos();

    private final int limit;
    private final Set<Turn> awaited = new LinkedHashSet<>();
    private final Set<Turn> routine = new LinkedHashSet<>();
    private final Set<Turn> holders = new LinkedHashSet<>();
    private final Set<Turn> lapsed = new LinkedHashSet<>();
    private boolean lastWasAwaited;

    public CaptureTurns(int limit) {
        this.limit = limit;
    }

    public int limit() {
        return limit;
    }

    /** Returns the owners of the turns that count against the limit. */
    public synchronized List<Object> holders() {
        return holders.stream().map(turn -> turn.owner).toList();
    }

    /**
     * Creates a turn for one capture.
     *
     * @param timer runs a task after a delay in nanoseconds; called on any thread
     * @param onGrant runs on any thread when the turn is granted after a wait
     */
    public Turn newTurn(Object owner, ObjLongConsumer<Runnable> timer, Runnable onGrant) {
        return new Turn(owner, timer, onGrant);
    }

    private void grantWaiting() {
        for (Turn turn = grantNext(); turn != null; turn = grantNext()) {
            turn.lapseLater();
            turn.onGrant.run();
        }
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
        private final ObjLongConsumer<Runnable> timer;
        private final Runnable onGrant;
        private volatile boolean granted;
        private boolean hasCaptured;

        private Turn(Object owner, ObjLongConsumer<Runnable> timer, Runnable onGrant) {
            this.owner = owner;
            this.timer = timer;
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
                if (holders.size() >= limit || !awaited.isEmpty() || !routine.isEmpty()) {
                    routine.add(this); // so that a request never delays a turn
                    if (isAwaited) {
                        awaited.add(this);
                    }
                    return false;
                }
                grant();
            }
            lapseLater();
            return true;
        }

        private void grant() {
            awaited.remove(this);
            routine.remove(this);
            holders.add(this);
            granted = true;
        }

        private void lapseLater() {
            long delayNanos;
            synchronized (CaptureTurns.this) {
                delayNanos = LAPSE_NANOS * (1 + lapsed.size());
            }
            timer.accept(this::lapse, delayNanos);
        }

        private void lapse() {
            synchronized (CaptureTurns.this) {
                if (!hasCaptured && holders.remove(this)) {
                    lapsed.add(this);
                }
            }
            grantWaiting();
        }

        /** Records that the owner holds a copy, until {@link #end}. */
        public void captured() {
            synchronized (CaptureTurns.this) {
                hasCaptured = true;
                lapsed.remove(this);
                grant();
            }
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
            awaited.remove(this);
            routine.remove(this);
            holders.remove(this);
            lapsed.remove(this);
        }
    }
}
