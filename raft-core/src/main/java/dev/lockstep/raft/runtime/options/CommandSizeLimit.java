package dev.lockstep.raft.runtime.options;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a command out of the log if a member's heap is too small for it. Once committed, it would
 * stop that member for good, because every restart must load it again.
 */
public interface CommandSizeLimit {
    /** The default of {@code maxPayloadBytes}, which every host supports. */
    int ALWAYS_ALLOWED_BYTES = 1 << 20;

    /** Returns the failure for a command above {@link #ALWAYS_ALLOWED_BYTES}, or null. */
    @Nullable NotDone check(int commandBytes);

    /**
     * Returns the limit of a host with this maximum heap. A follower can hold a command several
     * times at once: received, retransmitted and read back. The result stops at the largest {@code
     * maxPayloadBytes}, so that hosts with ample heaps advertise the same.
     */
    static long forHeap(long heapBytes) {
        return Math.min(heapBytes / 8, 64 << 20);
    }

    /** Returns the failure for a command above a member's limit. */
    static NotDone refusal(int commandBytes, NodeId member, long limitBytes) {
        // Not TOO_LARGE, which ends a session's retry even if an earlier attempt was accepted.
        return new NotDone(
                NotDone.Reason.REFUSED,
                "the command of "
                        + commandBytes
                        + " bytes exceeds the "
                        + Math.max(limitBytes, ALWAYS_ALLOWED_BYTES)
                        + " bytes that "
                        + member
                        + " can load (an eighth of its heap); nothing was done. Split the command,"
                        + " or give that host more memory");
    }
}
