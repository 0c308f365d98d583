package dev.lockstep.examples.kv.protocol;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;

/**
 * Charges the replies that are not yet written to a socket to the host's budget. Thread-safe.
 *
 * <p>A large reply may use at most half of the remaining budget. Large replies are therefore
 * refused well before the budget is exhausted, and other clients are still served.
 */
public final class ReplyMemory {
    /** Replies up to this size are refused only when memory is full. */
    private static final int SMALL_BYTES = 64 * 1024;

    /**
     * Replies up to this size, such as those to a whole batch of SET or INCR, are never refused.
     * When memory is full, each client gets one at a time.
     */
    private static final int TINY_BYTES = 16 * 1024;

    private static final String NO_MEMORY =
            "not enough memory for a reply of this size until clients read their "
                    + "pending replies";

    /** The error that replaces a locally computed reply. */
    public static final String FULL = "OVERLOADED nothing was done: " + NO_MEMORY;

    private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

    private final MemoryBudget budget;
    private final MemoryBudget.Account account;

    /**
     * Replies whose memory has been reserved.
     *
     * @param bytes their total size
     */
    public record Reservation(List<ByteBuffer> replies, long bytes) {}

    public ReplyMemory(MemoryBudget budget) {
        this.budget = budget;
        this.account = budget.account(MemoryUse.RESULTS);
    }

    /** Returns whether replies hold three quarters of their use; queries need the rest. */
    public boolean isFull() {
        return account.bytes() / 3 >= budget.freeBytes(MemoryUse.RESULTS);
    }

    public long usedBytes() {
        return account.bytes();
    }

    public boolean fits(long bytes) {
        return bytes <= TINY_BYTES
                || (!isFull()
                        && bytes <= Math.max(SMALL_BYTES, budget.freeBytes(MemoryUse.RESULTS) / 2));
    }

    /**
     * Returns whether a reply that is already built may be sent. One that does not fit is still
     * sent if few others are pending, because it would not fit later either.
     */
    public boolean admits(long bytes) {
        return fits(bytes) || account.bytes() <= SMALL_BYTES;
    }

    /** Adds to the memory in use; a negative value releases memory. */
    public void add(long bytes) {
        if (bytes > 0) {
            account.charge(bytes);
        } else {
            account.release(-bytes);
        }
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
        if (!admits(bytes)) {
            throw afterWrites
                    ? new OutcomeUnknown(NO_MEMORY)
                    : new Overloaded(NO_MEMORY, RETRY_AFTER);
        }
        add(bytes);
        return new Reservation(replies, bytes);
    }
}
