package dev.lockstep.raft.coordination.state;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;

/**
 * A request for permits of one queue. Locks and elections are queues of capacity 1.
 *
 * @param queue a letter for the kind of queue, followed by its name
 * @param label the candidate in an election; otherwise empty
 */
public record PermitRequest(String queue, int capacity, int count, String label) {
    public static final String LOCK = "l";
    public static final String ELECTION = "e";
    public static final String SEMAPHORE = "s";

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
