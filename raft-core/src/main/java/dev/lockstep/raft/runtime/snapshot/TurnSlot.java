package dev.lockstep.raft.runtime.snapshot;

import dev.lockstep.raft.runtime.apply.CaptureTurns.Turn;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A replica's turns for one kind of snapshot. Called on the core loop unless noted. */
final class TurnSlot {
    /** The turn for the next snapshot, from its request until the core takes that snapshot. */
    private @Nullable Turn next;

    /** The turn of the snapshot whose capture may still be queued. */
    private volatile @Nullable Turn used;

    boolean isReserved() {
        return next != null;
    }

    /** Returns the turn for the next snapshot, which it creates if there is none. */
    Turn reserve(Supplier<Turn> newTurn) {
        if (next == null) {
            next = newTurn.get();
        }
        return next;
    }

    /** Returns whether there is a next turn, and the replica may use it now. */
    boolean request(boolean isAwaited) {
        return next != null && next.request(isAwaited);
    }

    /** Hands the next turn to a snapshot, which must end it. */
    Turn use(Supplier<Turn> newTurn) {
        Turn turn = reserve(newTurn);
        next = null;
        used = turn;
        return turn;
    }

    /** Forgets the used turn, because its capture has run. Called on the apply thread. */
    void captured() {
        used = null;
    }

    /** Gives up a turn that the core has not used. */
    void release() {
        if (next != null) {
            next.end();
            next = null;
        }
    }

    /** Gives up both turns, because the replica has stopped. */
    void cancel() {
        release();
        Turn queued = used;
        if (queued != null) {
            queued.cancel();
        }
    }
}
