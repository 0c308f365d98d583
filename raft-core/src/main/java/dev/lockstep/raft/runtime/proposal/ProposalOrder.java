package dev.lockstep.raft.runtime.proposal;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one replica's successful proposals in submission order. Confined to the core loop.
 *
 * <p>LocalProposals are offered in order, and an attempt is appended only in the term in which it
 * was made. Order can therefore break in two ways:
 *
 * <ul>
 *   <li>A leader returns a proposal, and a later one is appended before the retry. To avoid this,
 *       proposals are held after a refusal or a leader change until the outstanding attempts get
 *       replies. The hold is bounded, so a proposal can still be overtaken; it then fails.
 *   <li>The network reorders two forwarded proposals. The indexes in the replies reveal this, and
 *       the one whose reply comes second is not reported as a success.
 * </ul>
 *
 * <p>A leader that knows about {@linkplain ProposalStream streams} prevents the second case, and
 * keeps resent session commands in order.
 */
final class ProposalOrder {
    private long lastSequence;

    /** The latest proposal that may be in a log and awaits no reply. */
    private long appendedSequence;

    private long holdUntilNanos = Long.MIN_VALUE;

    /** The highest index of a success that precedes every incomplete proposal. */
    private long settledIndex;

    /** The indexes of the other successes, by sequence number. Null if there are none. */
    private @Nullable TreeMap<Long, Long> indexes;

    long nextSequence() {
        return ++lastSequence;
    }

    void mayBeAppended(Proposal proposal) {
        if (!proposal.isUrgent()) {
            appendedSequence = Math.max(appendedSequence, proposal.sequence);
        }
    }

    long appendedSequence() {
        return appendedSequence;
    }

    void holdUntil(long nanos) {
        holdUntilNanos = Math.max(holdUntilNanos, nanos);
    }

    void release() {
        holdUntilNanos = Long.MIN_VALUE;
    }

    long holdUntilNanos() {
        return holdUntilNanos;
    }

    /**
     * Records the success of a forwarded proposal, unless its index contradicts another success.
     *
     * @param oldestSequence the sequence number of the oldest incomplete proposal
     * @return whether the proposal was applied in order
     */
    boolean trySucceed(long sequence, long index, long oldestSequence) {
        while (indexes != null && indexes.firstKey() < oldestSequence) {
            settledIndex = indexes.pollFirstEntry().getValue();
            indexes = indexes.isEmpty() ? null : indexes;
        }
        if (index < settledIndex || (indexes != null && !fits(indexes, sequence, index))) {
            return false;
        }
        if (sequence == oldestSequence) {
            settledIndex = index;
        } else {
            indexes = indexes == null ? new TreeMap<>() : indexes;
            indexes.put(sequence, index);
        }
        return true;
    }

    private static boolean fits(NavigableMap<Long, Long> indexes, long sequence, long index) {
        Map.Entry<Long, Long> before = indexes.lowerEntry(sequence);
        Map.Entry<Long, Long> after = indexes.higherEntry(sequence);
        return (before == null || before.getValue() <= index)
                && (after == null || index <= after.getValue());
    }
}
