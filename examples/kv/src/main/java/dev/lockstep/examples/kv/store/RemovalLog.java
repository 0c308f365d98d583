package dev.lockstep.examples.kv.store;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;

/**
 * The most recently removed keys, so that WATCH notices changes to a key that does not exist now.
 * The log is replicated state, and its capacity must not change.
 */
final class RemovalLog {
    static final int CAPACITY = 65_536;

    private record Removal(long keyHash, long revision) {}

    private final ArrayDeque<Removal> removals = new ArrayDeque<>();

    void add(Key key, long revision) {
        if (removals.size() == CAPACITY) {
            removals.removeFirst();
        }
        removals.add(new Removal(key.hash(), revision));
    }

    /**
     * Returns whether a key was removed after it was watched, or the log is too short to tell.
     *
     * @param watched the revision at which each key was watched, by key hash
     */
    boolean mayContainAny(Map<Long, Long> watched) {
        if (watched.isEmpty()) {
            return false;
        }
        long oldest = Collections.min(watched.values());
        for (Iterator<Removal> each = removals.descendingIterator(); each.hasNext(); ) {
            Removal removal = each.next();
            if (removal.revision() <= oldest) {
                return false;
            }
            if (removal.revision() > watched.getOrDefault(removal.keyHash(), Long.MAX_VALUE)) {
                return true;
            }
        }
        return removals.size() == CAPACITY;
    }

    RemovalLog copy() {
        RemovalLog copy = new RemovalLog();
        copy.removals.addAll(removals);
        return copy;
    }

    /** Writes u32 count, then u64 key hash and u64 revision for each removal, oldest first. */
    void writeTo(DataOutputStream out) throws IOException {
        out.writeInt(removals.size());
        for (Removal removal : removals) {
            out.writeLong(removal.keyHash());
            out.writeLong(removal.revision());
        }
    }

    static RemovalLog read(DataInputStream in) throws IOException {
        RemovalLog log = new RemovalLog();
        for (int left = in.readInt(); left > 0; left--) {
            log.removals.add(new Removal(in.readLong(), in.readLong()));
        }
        return log;
    }
}
