package dev.lockstep.raft.runtime.loop;

import org.jspecify.annotations.Nullable;

/**
 * The two ends of a group's linked list, which its owner replaces with a copy now and then.
 *
 * <p>G1 rescans 512 bytes for a reference that is stored into an old object, and nothing for one
 * stored into a young object. With thousands of busy groups, that rescan costs more than the list
 * operation. An object that is replaced regularly stays young. Without this class, {@link
 * TaskLists} and the similar copies in the core, 1,000 groups need 14 µs more per write in G1's
 * threads alone, 15% of all CPU time. That was measured under the same load as for {@code
 * WorkingSet}. Not thread-safe.
 */
public final class ListEnds<T> {
    /** The appends per copy. A group that is too slow to keep it young has few stores to save. */
    private static final int APPENDS_PER_COPY = 16;

    private static final ListEnds<?> UNUSED = new ListEnds<>();

    static {
        UNUSED.appends = APPENDS_PER_COPY;
    }

    public @Nullable T first;
    public @Nullable T last;
    private int appends;

    /**
     * Returns shared ends, which must not be written. They are due for a copy at the first append.
     */
    @SuppressWarnings("unchecked") // they hold no item
    public static <T> ListEnds<T> unused() {
        return (ListEnds<T>) UNUSED;
    }

    /** Counts an append, and returns whether the owner should store a {@link #copy} first. */
    public boolean isDueForCopy() {
        return appends >= APPENDS_PER_COPY || ++appends >= APPENDS_PER_COPY;
    }

    public ListEnds<T> copy() {
        ListEnds<T> copy = new ListEnds<>();
        copy.first = first;
        copy.last = last;
        return copy;
    }
}
