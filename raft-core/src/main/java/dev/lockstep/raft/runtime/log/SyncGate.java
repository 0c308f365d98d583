package dev.lockstep.raft.runtime.log;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.PersistToken;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * Holds messages that promise durability until all earlier writes have been synced (§3.8). Confined
 * to the core loop.
 */
public final class SyncGate {
    /**
     * Bounds the messages held per write, since a hung or full disk can delay one for hours. The
     * protocol tolerates loss, so the oldest are dropped.
     */
    static final int MAX_HELD_MESSAGES = 256;

    /** Writes that have not been synced, oldest first. */
    private final ArrayDeque<PendingWrite> unsynced = new ArrayDeque<>(1);

    /** A write in flight and the messages that wait for it. */
    public static final class PendingWrite {
        public final PersistToken token;
        private final ArrayDeque<Effect.Send> sends = new ArrayDeque<>(1);

        private PendingWrite(PersistToken token) {
            this.token = token;
        }
    }

    /** Registers a write. Messages held from now on wait for it. */
    public PendingWrite persist(PersistToken token) {
        PendingWrite write = new PendingWrite(token);
        unsynced.addLast(write);
        return write;
    }

    /** Holds a message until all earlier writes are durable. Returns false if they already are. */
    public boolean holdsBack(Effect.Send send) {
        if (unsynced.isEmpty()) {
            return false;
        }
        ArrayDeque<Effect.Send> sends = unsynced.getLast().sends;
        sends.addLast(send);
        if (sends.size() > MAX_HELD_MESSAGES) {
            sends.removeFirst();
        }
        return true;
    }

    /** Drops all held messages, because their writes were rejected. */
    public void clear() {
        unsynced.clear();
    }

    /** Returns the messages released by a sync. Syncs must be reported in write order. */
    public List<Effect.Send> open(PendingWrite done) {
        assert unsynced.contains(done) : "syncs returned out of order";
        List<Effect.Send> released = new ArrayList<>();
        PendingWrite oldest;
        do { // repeats if an exception prevented an earlier sync from being reported
            oldest = unsynced.removeFirst();
            released.addAll(oldest.sends);
        } while (oldest != done);
        return released;
    }
}
