package dev.lockstep.raft.runtime.loop;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.StampedLock;
import org.jspecify.annotations.Nullable;

/**
 * Maps group keys to values by linear probing. Every message is looked up, and with thousands of
 * groups the nodes and boxed keys of a {@code HashMap} are cache misses. Thread-safe.
 */
public final class GroupTable<V> {
    private final StampedLock lock = new StampedLock();
    private Slots<V> slots = new Slots<>(16);
    private int size;

    /** Arrays of one length, a power of two, of which at most half is in use. */
    private static final class Slots<V> {
        final long[] keys;
        final @Nullable V[] values;
        final int mask;

        @SuppressWarnings("unchecked") // the array never leaves this class
        Slots(int capacity) {
            keys = new long[capacity];
            values = (V[]) new Object[capacity];
            mask = capacity - 1;
        }

        int home(long key) {
            return (int) ((key * 0x9E3779B97F4A7C15L) >>> 32) & mask;
        }

        /** Returns the key's slot, or the free slot where it belongs. */
        int find(long key) {
            int slot = home(key);
            while (values[slot] != null && keys[slot] != key) {
                slot = (slot + 1) & mask;
            }
            return slot;
        }

        @Nullable V get(long key) {
            return values[find(key)];
        }

        void set(int slot, long key, @Nullable V value) {
            keys[slot] = key;
            values[slot] = value;
        }
    }

    /** Returns the key's value, or null if it has none. */
    public @Nullable V get(long key) {
        long stamp = lock.tryOptimisticRead();
        V value = slots.get(key);
        if (lock.validate(stamp)) {
            return value;
        }
        stamp = lock.readLock();
        try {
            return slots.get(key);
        } finally {
            lock.unlockRead(stamp);
        }
    }

    /** Returns the number of keys. Exact only on the thread that changes the table. */
    public int size() {
        return size;
    }

    /** Sets the key's value, replacing any earlier one. */
    public void put(long key, V value) {
        long stamp = lock.writeLock();
        try {
            if (slots.get(key) == null) {
                if (2 * size >= slots.keys.length) {
                    grow();
                }
                size++;
            }
            slots.set(slots.find(key), key, value);
        } finally {
            lock.unlockWrite(stamp);
        }
    }

    private void grow() {
        Slots<V> larger = new Slots<>(2 * slots.keys.length);
        for (int i = 0; i < slots.keys.length; i++) {
            if (slots.values[i] != null) {
                larger.set(larger.find(slots.keys[i]), slots.keys[i], slots.values[i]);
            }
        }
        slots = larger;
    }

    /** Removes the key if it has this value. */
    public void remove(long key, V value) {
        long stamp = lock.writeLock();
        try {
            int gap = slots.find(key);
            if (!value.equals(slots.values[gap])) {
                return;
            }
            // Later keys move into the gap, so that no search ends before it reaches them.
            int mask = slots.mask;
            for (int i = (gap + 1) & mask; slots.values[i] != null; i = (i + 1) & mask) {
                if (((i - slots.home(slots.keys[i])) & mask) >= ((i - gap) & mask)) {
                    slots.set(gap, slots.keys[i], slots.values[i]);
                    gap = i;
                }
            }
            slots.set(gap, 0, null);
            size--;
        } finally {
            lock.unlockWrite(stamp);
        }
    }

    /** Returns a copy of the values. */
    public List<V> values() {
        long stamp = lock.readLock();
        try {
            List<V> all = new ArrayList<>(size);
            for (V value : slots.values) {
                if (value != null) {
                    all.add(value);
                }
            }
            return all;
        } finally {
            lock.unlockRead(stamp);
        }
    }
}
