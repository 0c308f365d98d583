package dev.lockstep.raft.coordination.state.lease;

import dev.lockstep.raft.coordination.state.structure.Wire;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;

/**
 * A request for permits of one queue. Locks and elections are queues of capacity 1. A read-write
 * lock is a queue from which a reader takes one permit and a writer all.
 *
 * @param queue a letter for the kind of queue, followed by its name
 * @param label the candidate in an election; otherwise empty
 */
public record PermitRequest(String queue, int capacity, int count, String label) {
    public static final String LOCK = "l";
    public static final String ELECTION = "e";
    public static final String SEMAPHORE = "s";
    public static final String READ_WRITE = "r";

    public static final List<String> KINDS = List.of(LOCK, READ_WRITE, ELECTION, SEMAPHORE);

    private static final int MAX_LABEL_LENGTH = 1024;

    public PermitRequest {
        Wire.checkName(queue.isEmpty() ? queue : queue.substring(1));
        if (count < 1 || count > capacity) {
            throw new IllegalArgumentException(
                    "the number of permits ("
                            + count
                            + ") must be between 1 and the capacity ("
                            + capacity
                            + ")");
        }
        if (label.length() > MAX_LABEL_LENGTH) {
            throw new IllegalArgumentException(
                    "a candidate may have at most "
                            + MAX_LABEL_LENGTH
                            + " characters, but has "
                            + label.length());
        }
    }

    public static PermitRequest lock(String name) {
        return new PermitRequest(LOCK + name, 1, 1, "");
    }

    public static PermitRequest readLock(String name) {
        return new PermitRequest(READ_WRITE + name, Integer.MAX_VALUE, 1, "");
    }

    public static PermitRequest writeLock(String name) {
        return new PermitRequest(READ_WRITE + name, Integer.MAX_VALUE, Integer.MAX_VALUE, "");
    }

    /** Returns the name without the letter for the kind of queue. */
    public String name() {
        return queue.substring(1);
    }

    public boolean isReadWrite() {
        return queue.startsWith(READ_WRITE);
    }

    /** Returns whether a grant leaves no permit for another holder. */
    public boolean isExclusive() {
        return count == capacity;
    }

    static PermitRequest read(DataInputStream in) throws IOException {
        return new PermitRequest(in.readUTF(), in.readInt(), in.readInt(), in.readUTF());
    }

    void write(DataOutputStream out) throws IOException {
        out.writeUTF(queue);
        out.writeInt(capacity);
        out.writeInt(count);
        out.writeUTF(label);
    }
}
