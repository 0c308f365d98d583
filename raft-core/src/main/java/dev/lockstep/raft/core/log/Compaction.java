package dev.lockstep.raft.core.log;

import dev.lockstep.raft.run.Run;

/**
 * Measures the log for compaction (§5.1.3): the bytes dispatched since the last snapshot, and the
 * index up to which the log may be compacted while retaining a tail for slightly lagging followers.
 * A dead follower does not prevent compaction.
 *
 * <p>Bytes are counted as entries are dispatched to the state machine, so a restarted replica that
 * replays the entries after its snapshot arrives at the same count.
 */
public final class Compaction {
    /** The number of marks across the retained tail. */
    private static final int MARKS = 16;

    /** Without this limit, a short or empty tail would get one mark per entry. */
    private static final int MAX_MARKS = 1024;

    private final long keptBytes;

    /** The distance between marks. */
    private long markBytes;

    /** Possible compaction points, ascending. */
    private final IndexQueue marks = new IndexQueue();

    /** The bytes dispatched since startup. */
    private long bytes;

    /** The value of {@link #bytes} at the last snapshot attempt. */
    private long bytesAtLast;

    /** The index of the last snapshot attempt. */
    private long lastIndex;

    public Compaction(long start, long keptBytes) {
        this.keptBytes = keptBytes;
        this.markBytes = keptBytes / MARKS;
        this.lastIndex = start;
        marks.add(start, 0);
    }

    /** Counts a dispatched run, in parts that end where a mark is due. */
    void dispatched(Run run) {
        for (long next = run.firstIndex(); next <= run.lastIndex(); ) {
            Run rest = run.between(next, run.lastIndex());
            long untilMark = marks.lastBytes() + markBytes - bytes;
            int count = Math.min(rest.size(), rest.countWithin(untilMark - 1) + 1);
            next += count;
            dispatched(next - 1, rest.weightBytes(count));
        }
    }

    /** Counts dispatched entries that end at the index. */
    void dispatched(long index, long entryBytes) {
        bytes += entryBytes;
        if (bytes - marks.lastBytes() >= Math.max(1, markBytes)) {
            marks.add(index, bytes);
            if (marks.size() > MAX_MARKS) {
                thinOut();
            }
        }
    }

    /**
     * Keeps the mark of the snapshot in progress, because the log may be compacted exactly there.
     */
    private void thinOut() {
        markBytes = (bytes - marks.bytes(0)) / (MAX_MARKS / 2);
        int count = marks.size();
        for (int i = 0; i < count; i++) { // rotates the queue once
            long index = marks.index(0);
            long at = marks.removeFirst();
            if (i == 0 || at - marks.lastBytes() >= markBytes || index == lastIndex) {
                marks.add(index, at);
            }
        }
    }

    int marks() {
        return marks.size();
    }

    /** Returns the index of the latest possible compaction point. */
    public long lastMark() {
        return marks.lastIndex();
    }

    public long bytesSinceLast() {
        return bytes - bytesAtLast;
    }

    /** Returns the index of the last snapshot attempt. */
    public long lastIndex() {
        return lastIndex;
    }

    /** Records the start of a snapshot that covers everything dispatched so far. */
    public void taking(long index) {
        bytesAtLast = bytes;
        lastIndex = index;
        if (marks.lastIndex() != index) {
            marks.add(index, bytes);
        }
    }

    /**
     * Returns the index up to which the log may be compacted once the snapshot is durable, and
     * discards earlier marks.
     */
    public long cut(long snapshot) {
        long end = bytesAt(snapshot);
        while (marks.size() > 1
                && marks.index(1) <= snapshot
                && end - marks.bytes(1) >= keptBytes) {
            marks.removeFirst();
        }
        markBytes = keptBytes / MARKS;
        return Math.min(marks.index(0), snapshot);
    }

    /** Estimates the bytes dispatched after {@code from}, up to and including {@code to}. */
    public long between(long from, long to) {
        return bytesAt(to) - bytesAt(from);
    }

    private long bytesAt(long index) {
        long at = 0;
        for (int i = 0; i < marks.size() && marks.index(i) <= index; i++) {
            at = marks.bytes(i);
        }
        return at;
    }

    /** Restarts the measurement at an installed snapshot. */
    public void restartAt(long index) {
        marks.clear();
        marks.add(index, bytes);
        bytesAtLast = bytes;
        lastIndex = index;
    }
}
