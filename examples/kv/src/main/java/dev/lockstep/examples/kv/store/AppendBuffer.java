package dev.lockstep.examples.kv.store;

import dev.lockstep.raft.model.Payload;
import java.nio.ByteBuffer;

/**
 * An array with spare capacity, which lets APPEND run in amortized constant time.
 *
 * <p>Each value in the array is a prefix of it, and no byte is written twice. A snapshot, a reply,
 * an undo log or another key that holds a shorter prefix therefore keeps its bytes, without a lock.
 * Only the longest prefix can grow in place. Only the thread that applies commands may append.
 */
final class AppendBuffer {
    private final byte[] bytes;
    private int used;

    /** Creates a buffer that holds the head, and can take at least {@code tailBytes} more. */
    AppendBuffer(Payload head, int tailBytes) {
        bytes = new byte[MemoryLimit.capacityFor(head.size() + tailBytes)];
        head.writeTo(ByteBuffer.wrap(bytes));
        used = head.size();
    }

    /** Returns whether a value in this buffer can grow in place. */
    boolean canExtend(Payload prefix, int tailBytes) {
        return prefix.size() == used && tailBytes <= bytes.length - used;
    }

    /** Adds the tail to the longest prefix, and returns the result. */
    Payload append(Payload tail) {
        tail.writeTo(ByteBuffer.wrap(bytes, used, tail.size()));
        used += tail.size();
        return Payload.wrap(bytes, 0, used);
    }
}
