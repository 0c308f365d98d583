package dev.lockstep.raft.runtime.loop;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Holds many linked lists of tasks in one array, so that the owner of a list keeps only two slot
 * numbers. The garbage collector rescans the surroundings of every reference that is stored into a
 * long-lived object; here thousands of owners share those surroundings. Not thread-safe.
 */
public final class TaskLists<T> {
    /** The slot number that ends a list. */
    public static final int NONE = -1;

    private static final int INITIAL_SLOTS = 64;

    /** More slots than this are dropped once all are free. */
    private static final int RETAINED_SLOTS = 16_384;

    private @Nullable Object[] tasks = new Object[INITIAL_SLOTS];
    private int[] next = new int[INITIAL_SLOTS];

    /** The first of the free slots below {@link #touched}, which are linked too. */
    private int free = NONE;

    private int touched;
    private int size;

    /**
     * Appends a task and returns its slot.
     *
     * @param last the last slot of the list, or {@link #NONE} to start a list
     */
    public int append(int last, T task) {
        int slot = free;
        if (slot != NONE) {
            free = next[slot];
        } else {
            if (touched == tasks.length) {
                next = Arrays.copyOf(next, 2 * touched);
                tasks = Arrays.copyOf(tasks, 2 * touched);
            }
            slot = touched++;
        }
        tasks[slot] = task;
        next[slot] = NONE;
        if (last != NONE) {
            next[last] = slot;
        }
        size++;
        return slot;
    }

    /** Returns the slot that follows in the same list, or {@link #NONE}. */
    public int next(int slot) {
        return next[slot];
    }

    @SuppressWarnings("unchecked") // only append stores tasks
    public T get(int slot) {
        return (T) Objects.requireNonNull(tasks[slot]);
    }

    /** Frees the first slot of a list, and returns its task. */
    public T take(int slot) {
        T task = get(slot);
        tasks[slot] = null;
        next[slot] = free;
        free = slot;
        if (--size == 0 && touched > RETAINED_SLOTS) {
            tasks = new Object[INITIAL_SLOTS];
            next = new int[INITIAL_SLOTS];
            free = NONE;
            touched = 0;
        }
        return task;
    }
}
