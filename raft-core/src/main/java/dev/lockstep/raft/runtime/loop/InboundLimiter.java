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
import dev.lockstep.raft.run.Entries;
import dev.lockstep.raft.spi.Lane;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Charges the messages that the transport's thread queues for a core loop. The transport first
 * slows the peers (see {@link #isBacklogged}). If the queue still grows, messages are dropped:
 * first those that are resent, and last forwarded proposals and their results, whose loss makes an
 * outcome unknown.
 */
public final class InboundLimiter {
    /** Control messages always pass until the host has this backlog of them: 8,192 messages. */
    static final int MIN_CONTROL_BYTES = 1 << 20;

    /** A smaller backlog is normal, and never slows the peers. */
    private static final int MIN_BACKLOG_BYTES = 256 << 10;

    private static final int OVERHEAD_BYTES = 128;

    private final MemoryBudget budget;
    private final List<InboundLimiter> ofHost;
    private final MemoryBudget.Account control;
    private final MemoryBudget.Account data;

    /** The charges of delivered messages. Confined to the core loop. */
    private long deliveredControlBytes;

    private long deliveredDataBytes;

    /** Creates the limiter of a host's first loop. */
    public InboundLimiter(MemoryBudget budget) {
        this(budget, new CopyOnWriteArrayList<>());
    }

    private InboundLimiter(MemoryBudget budget, List<InboundLimiter> ofHost) {
        this.ofHost = ofHost;
        this.budget = budget;
        this.control = budget.account(MemoryUse.INCOMING);
        this.data = budget.account(MemoryUse.INCOMING);
        ofHost.add(this);
    }

    /** Creates a limiter that shares this one's minimum backlogs. */
    public InboundLimiter forAnotherLoop() {
        return new InboundLimiter(budget, ofHost);
    }

    /** Estimates the memory that a queued message uses. */
    public static long bytesOf(Message message) {
        long bytes = OVERHEAD_BYTES;
        if (message instanceof AppendEntries append) {
            bytes += Entries.of(append.entries()).weightBytes();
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
                hasShareOfMinimum(isControl)
                        || account.fits(bytes)
                        || isHostBelowMinimum(isControl)
                        || (isNeverResent(message) && budget.freeBytes(MemoryUse.INCOMING) > 0);
        if (admitted) {
            account.charge(bytes);
        }
        return admitted;
    }

    /** Returns whether this loop's own share is left, which no stalled loop can take. */
    private boolean hasShareOfMinimum(boolean isControl) {
        return heldBytes(isControl) * ofHost.size() < minimumBytes(isControl);
    }

    private boolean isHostBelowMinimum(boolean isControl) {
        long bytes = 0;
        for (InboundLimiter each : ofHost) {
            bytes += each.heldBytes(isControl);
        }
        return bytes < minimumBytes(isControl);
    }

    private long heldBytes(boolean isControl) {
        return (isControl ? control : data).bytes();
    }

    private static int minimumBytes(boolean isControl) {
        return isControl ? MIN_CONTROL_BYTES : MIN_BACKLOG_BYTES;
    }

    private static boolean isNeverResent(Message message) {
        return message instanceof ForwardProposal || message instanceof ProposalReply;
    }

    /** Returns whether the queue could not double without dropping messages. */
    public boolean isBacklogged() {
        return !hasShareOfMinimum(false) && !data.fits(data.bytes()) && !isHostBelowMinimum(false);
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
