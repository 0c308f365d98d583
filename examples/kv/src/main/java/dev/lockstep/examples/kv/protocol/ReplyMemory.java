package dev.lockstep.examples.kv.protocol;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Overloaded;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the total memory of replies not yet written to a socket. Each client has its own limit,
 * but a few dozen clients that read nothing could still exhaust memory. Thread-safe.
 *
 * <p>A large reply may use at most half of the remaining budget. Large replies are therefore
 * rejected well before the budget is exhausted, and other clients are still served.
 */
public final class ReplyMemory {
    /**
     * Replies up to this size are never rejected. When the budget is exhausted, each client gets
     * one at a time.
     */
    private static final int SMALL_BYTES = 64 * 1024;

    private static final String NO_MEMORY =
            "not enough memory for a reply of this size until clients read their "
                    + "pending replies";

    /** The error that replaces a locally computed reply. */
    public static final String FULL = "OVERLOADED nothing was done: " + NO_MEMORY;

    private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

    private final long maxBytes;
    private final AtomicLong usedBytes = new AtomicLong();

    /**
     * Replies whose memory has been reserved.
     *
     * @param bytes their total size
     */
    public record Reservation(List<ByteBuffer> replies, long bytes) {}

    public ReplyMemory(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /**
     * Creates a budget of a quarter of the maximum heap size. Replies use direct memory, whose
     * limit defaults to the heap's.
     */
    public static ReplyMemory ofHeap() {
        return new ReplyMemory(Runtime.getRuntime().maxMemory() / 4);
    }

    public boolean isFull() {
        return usedBytes.get() >= maxBytes;
    }

    public long usedBytes() {
        return usedBytes.get();
    }

    public boolean fits(long bytes) {
        return bytes <= SMALL_BYTES || bytes <= (maxBytes - usedBytes.get()) / 2;
    }

    /** Adds to the memory in use; a negative value releases memory. */
    public void add(long bytes) {
        usedBytes.addAndGet(bytes);
    }

    /**
     * Reserves memory for replies before they are passed to the client's event loop.
     *
     * @param afterWrites whether the operations may have changed the state
     * @throws NotDone if the replies to reads do not fit and must be dropped
     * @throws OutcomeUnknown if the replies do not fit and {@code afterWrites} is true
     */
    public Reservation reserve(List<ByteBuffer> replies, boolean afterWrites) {
        long bytes = 0;
        for (ByteBuffer reply : replies) {
            bytes += reply.remaining();
        }
        if (!fits(bytes)) {
            throw afterWrites
                    ? new OutcomeUnknown(NO_MEMORY)
                    : new Overloaded(NO_MEMORY, RETRY_AFTER);
        }
        add(bytes);
        return new Reservation(replies, bytes);
    }
}
