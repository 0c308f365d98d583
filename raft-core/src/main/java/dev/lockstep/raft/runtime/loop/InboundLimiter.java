package dev.lockstep.raft.runtime.loop;

import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.CheckCommands;
import dev.lockstep.raft.message.CompressedChunk;
import dev.lockstep.raft.message.EntryCopy;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Lane;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import java.util.List;

/**
 * Charges the messages that the transport's thread queues for a core loop. The transport first
 * slows the peers (see {@link #isBacklogged}). If the queue still grows, messages are dropped:
 * first those that are resent, and last forwarded proposals and their results, whose loss makes an
 * outcome unknown.
 */
public final class InboundLimiter {
    /** Control messages always pass until one loop has this backlog of them: 8,192 messages. */
    static final int MIN_CONTROL_BYTES = 1 << 20;

    /** A smaller backlog is normal, and never slows the peers. */
    private static final int MIN_BACKLOG_BYTES = 256 << 10;

    private static final int OVERHEAD_BYTES = 128;

    private final MemoryBudget budget;
    private final MemoryBudget.Account control;
    private final MemoryBudget.Account data;

    /** The charges of delivered messages. Confined to the core loop. */
    private long deliveredControlBytes;

    private long deliveredDataBytes;

    public InboundLimiter(MemoryBudget budget) {
        this.budget = budget;
        this.control = budget.account(MemoryUse.INCOMING);
        this.data = budget.account(MemoryUse.INCOMING);
    }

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
        } else if (message instanceof CheckCommands check) {
            for (Payload command : check.commands()) {
                bytes += Entry.OVERHEAD_BYTES + command.size();
            }
        } else if (message instanceof EntryCopy copy) {
            bytes += copy.entry().weightBytes();
        } else if (message instanceof CompressedChunk chunk) {
            bytes += chunk.deflated().size();
        }
        return bytes;
    }

    /** Charges a message. If this returns true, {@link #delivered} must follow. */
    public boolean tryAcquire(Message message, long bytes) {
        boolean isControl = Lane.of(message) == Lane.CONTROL;
        MemoryBudget.Account account = isControl ? control : data;
        boolean admitted =
                account.bytes() < (isControl ? MIN_CONTROL_BYTES : MIN_BACKLOG_BYTES)
                        || account.fits(bytes)
                        || (isNeverResent(message) && budget.freeBytes(MemoryUse.INCOMING) > 0);
        if (admitted) {
            account.charge(bytes);
        }
        return admitted;
    }

    private static boolean isNeverResent(Message message) {
        return message instanceof ForwardProposal || message instanceof ProposalReply;
    }

    /** Returns whether the queue could not double without dropping messages. */
    public boolean isBacklogged() {
        long held = data.bytes();
        return held >= MIN_BACKLOG_BYTES && !data.fits(held);
    }

    /** Records that a message has left the queue and waits for its group's turn. */
    public void delivered(Message message, long bytes) {
        if (Lane.of(message) == Lane.CONTROL) {
            deliveredControlBytes += bytes;
        } else {
            deliveredDataBytes += bytes;
        }
    }

    /** Releases the delivered messages, after their groups have had their turns. */
    public void releaseDelivered() {
        control.release(deliveredControlBytes);
        data.release(deliveredDataBytes);
        deliveredControlBytes = 0;
        deliveredDataBytes = 0;
    }
}
