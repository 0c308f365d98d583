package dev.lockstep.raft.runtime.log;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.runtime.loop.ListEnds;
import dev.lockstep.raft.spi.MemoryBudget;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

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

    /** The number of the latest write. */
    private long submitted;

    /** The number of the latest write that was synced or refused. */
    private long completed;

    /** The writes for which messages wait, oldest first. Other writes need no object. */
    private ListEnds<Held> ends = new ListEnds<>();

    /** The messages that wait for one write. Usually there is only one. */
    private static final class Held {
        private final long write;
        private Effect.Send newest;
        private @Nullable ArrayDeque<Effect.Send> older;
        private int chargedBytes;
        private @Nullable Held next;

        Held(long write, Effect.Send send) {
            this.write = write;
            this.newest = send;
        }

        /** Adds a message, and returns the messages before it. */
        ArrayDeque<Effect.Send> add(Effect.Send send) {
            if (older == null) {
                older = new ArrayDeque<>(3);
            }
            older.addLast(newest);
            newest = send;
            return older;
        }
    }

    /** Creates a gate that charges an account, which it may share with other gates. */
    public SyncGate(MemoryBudget.Account memory) {
        this.memory = memory;
    }

    /** Registers a write and returns its number. Messages held from now on wait for it. */
    public long persist() {
        return ++submitted;
    }

    /** Holds a message until all earlier writes are durable. Returns false if they already are. */
    public boolean holdsBack(Effect.Send send) {
        if (completed == submitted) {
            return false;
        }
        long awaited = submitted;
        boolean isCharged = heldMessages >= FREE_MESSAGES;
        Held held = ends.last;
        if (held == null || held.write != awaited) {
            held = append(new Held(awaited, send));
        } else {
            ArrayDeque<Effect.Send> older = held.add(send);
            if (older.size() == MAX_HELD_MESSAGES || (isCharged && !memory.fits(MESSAGE_BYTES))) {
                older.removeFirst();
                return true;
            }
        }
        heldMessages++;
        if (isCharged) {
            memory.charge(MESSAGE_BYTES);
            held.chargedBytes += MESSAGE_BYTES;
        }
        return true;
    }

    private Held append(Held held) {
        if (ends.isDueForCopy()) {
            ends = ends.copy();
        }
        if (ends.last == null) {
            ends.first = held;
        } else {
            ends.last.next = held;
        }
        ends.last = held;
        return held;
    }

    /** Drops all held messages, because their writes were refused. */
    public void clear() {
        releaseMemory();
        ends.first = null;
        ends.last = null;
        heldMessages = 0;
        completed = submitted;
    }

    /** Releases the charges of all held messages, whose writes may never be reported. */
    public void releaseMemory() {
        for (Held held = ends.first; held != null; held = held.next) {
            release(held);
        }
    }

    private void release(Held held) {
        if (held.chargedBytes != 0) {
            memory.release(held.chargedBytes);
            held.chargedBytes = 0;
        }
    }

    /**
     * Returns the messages released by the sync of a write, including those of earlier writes that
     * an exception kept from being reported. Syncs must be reported in write order.
     */
    public List<Effect.Send> open(long write) {
        assert write > completed && write <= submitted
                : "write " + write + " was synced after " + completed + " of " + submitted;
        completed = write;
        Held held = takeUpTo(write);
        if (held == null) {
            return List.of();
        }
        if (held.older == null && (ends.first == null || ends.first.write > write)) {
            return List.of(held.newest);
        }
        List<Effect.Send> released = new ArrayList<>();
        for (; held != null; held = takeUpTo(write)) {
            if (held.older != null) {
                released.addAll(held.older);
            }
            released.add(held.newest);
        }
        return released;
    }

    /** Removes the oldest held messages, unless they wait for a later write. */
    private @Nullable Held takeUpTo(long write) {
        Held held = ends.first;
        if (held == null || held.write > write) {
            return null;
        }
        ends.first = held.next;
        if (ends.first == null) {
            ends.last = null;
        }
        heldMessages -= held.older == null ? 1 : 1 + held.older.size();
        release(held);
        return held;
    }
}
