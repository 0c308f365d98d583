package dev.lockstep.raft.runtime.log;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.PersistToken;
import dev.lockstep.raft.spi.MemoryBudget;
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

    /** A group holds this many messages without a charge, which covers a healthy disk. */
    static final int FREE_MESSAGES = 8;

    private static final int MESSAGE_BYTES = 128;

    private final MemoryBudget.Account memory;
    private int heldMessages;

    /** Writes that have not been synced, oldest first. */
    private final ArrayDeque<PendingWrite> unsynced = new ArrayDeque<>(1);

    /** A write in flight and the messages that wait for it. */
    public static final class PendingWrite {
        public final PersistToken token;
        private final ArrayDeque<Effect.Send> sends = new ArrayDeque<>(1);

        private int chargedBytes;

        private PendingWrite(PersistToken token) {
            this.token = token;
        }
    }

    /** Creates a gate that charges an account, which it may share with other gates. */
    public SyncGate(MemoryBudget.Account memory) {
        this.memory = memory;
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
        boolean isCharged = heldMessages >= FREE_MESSAGES;
        if (sends.size() == MAX_HELD_MESSAGES
                || (isCharged && !sends.isEmpty() && !memory.fits(MESSAGE_BYTES))) {
            sends.removeFirst();
        } else {
            heldMessages++;
            if (isCharged) {
                memory.charge(MESSAGE_BYTES);
                unsynced.getLast().chargedBytes += MESSAGE_BYTES;
            }
        }
        sends.addLast(send);
        return true;
    }

    /** Drops all held messages, because their writes were rejected. */
    public void clear() {
        releaseMemory();
        unsynced.clear();
        heldMessages = 0;
    }

    /** Releases the charges of all held messages, whose writes may never be reported. */
    public void releaseMemory() {
        unsynced.forEach(this::release);
    }

    private void release(PendingWrite write) {
        memory.release(write.chargedBytes);
        write.chargedBytes = 0;
    }

    /** Returns the messages released by a sync. Syncs must be reported in write order. */
    public List<Effect.Send> open(PendingWrite done) {
        assert unsynced.contains(done) : "syncs returned out of order";
        List<Effect.Send> released = new ArrayList<>();
        PendingWrite oldest;
        do { // repeats if an exception prevented an earlier sync from being reported
            oldest = unsynced.removeFirst();
            released.addAll(oldest.sends);
            heldMessages -= oldest.sends.size();
            release(oldest);
        } while (oldest != done);
        return released;
    }
}
