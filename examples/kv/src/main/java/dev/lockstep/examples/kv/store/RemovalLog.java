package dev.lockstep.examples.kv.store;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.Map;

/**
 * The most recently removed keys, so that WATCH notices changes to a key that does not exist now.
 * The log is replicated state, and its capacity must not change.
 */
final class RemovalLog {
    static final int CAPACITY = 65_536;

    // A ring of primitives, because a flush fills all of it within one command.
    private long[] keyHashes = new long[16];
    private long[] revisions = new long[16];
    private int oldestSlot;
    private int size;

    void add(Key key, long revision) {
        add(key.hash(), revision);
    }

    private void add(long keyHash, long revision) {
        int slot = slot(size);
        if (size == CAPACITY) {
            oldestSlot = slot(1);
        } else if (size++ == keyHashes.length) {
            keyHashes = Arrays.copyOf(keyHashes, 2 * slot);
            revisions = Arrays.copyOf(revisions, 2 * slot);
        }
        keyHashes[slot] = keyHash;
        revisions[slot] = revision;
    }

    /** Returns the slot of a removal, counted from the oldest. Only a full ring wraps around. */
    private int slot(int position) {
        return (oldestSlot + position) % CAPACITY;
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
        for (int position = size - 1; position >= 0; position--) {
            int slot = slot(position);
            if (revisions[slot] <= oldest) {
                return false;
            }
            if (revisions[slot] > watched.getOrDefault(keyHashes[slot], Long.MAX_VALUE)) {
                return true;
            }
        }
        return size == CAPACITY;
    }

    RemovalLog copy() {
        RemovalLog copy = new RemovalLog();
        copy.keyHashes = keyHashes.clone();
        copy.revisions = revisions.clone();
        copy.oldestSlot = oldestSlot;
        copy.size = size;
        return copy;
    }

    /** Writes u32 count, then u64 key hash and u64 revision for each removal, oldest first. */
    void writeTo(DataOutputStream out) throws IOException {
        out.writeInt(size);
        for (int position = 0; position < size; position++) {
            out.writeLong(keyHashes[slot(position)]);
            out.writeLong(revisions[slot(position)]);
        }
    }

    static RemovalLog read(DataInputStream in) throws IOException {
        RemovalLog log = new RemovalLog();
        for (int left = in.readInt(); left > 0; left--) {
            log.add(in.readLong(), in.readLong());
        }
        return log;
    }
}
