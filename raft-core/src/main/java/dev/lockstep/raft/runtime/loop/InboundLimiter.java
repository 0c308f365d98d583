package dev.lockstep.raft.runtime.loop;

import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.EntryCopy;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.spi.Lane;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Bounds the messages queued for a core loop by the transport's thread. A stalled loop that reads
 * its own sockets applies backpressure by not reading; other loops must drop the excess instead. As
 * with network loss, a dropped forwarded proposal has an unknown outcome, and other messages are
 * resent.
 */
public final class InboundLimiter {
    static final long MAX_BYTES = 64 << 20;
    private static final int OVERHEAD_BYTES = 128;

    private final AtomicLong waitingBytes = new AtomicLong();

    /** Estimates the memory that a queued message uses. */
    public static long bytesOf(Message message) {
        long bytes = OVERHEAD_BYTES;
        if (message instanceof AppendEntries append) {
            List<Entry> entries = append.entries();
            for (int i = 0; i < entries.size(); i++) {
                bytes += entries.get(i).weightBytes();
            }
        } else if (message instanceof SnapshotChunk chunk) {
            bytes += chunk.bytes().size();
        } else if (message instanceof ForwardProposal forward) {
            bytes += forward.payload().size();
        } else if (message instanceof ProposalReply reply) {
            bytes += reply.result().size();
        } else if (message instanceof EntryCopy copy) {
            bytes += copy.entry().weightBytes();
        }
        return bytes;
    }

    /**
     * Reserves space for a message. If this returns true, {@link #release} must follow. Control
     * messages have a higher limit.
     */
    public boolean tryAcquire(Message message, long bytes) {
        long limit = Lane.of(message) == Lane.CONTROL ? 2 * MAX_BYTES : MAX_BYTES;
        if (waitingBytes.get() > limit) {
            return false;
        }
        waitingBytes.addAndGet(bytes);
        return true;
    }

    public void release(long bytes) {
        waitingBytes.addAndGet(-bytes);
    }
}
