package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.message.ForwardProposal;
import java.util.LinkedHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The highest position of each sender's {@linkplain ForwardProposal stream} that a leader has
 * appended in its term. Confined to the core loop.
 *
 * <p>The leader appends a command only if this position has reached the command's {@code after}. By
 * induction, every earlier session command that can still succeed is then in the log, so resending
 * it only fetches its response. None of this is replicated. Forgetting a stream is safe: its sender
 * resends from its oldest unanswered command, whose {@code after} is 0.
 */
final class AppendedStreams {
    static final int MAX_STREAMS = 4096;

    /** The positions of all but the current stream, least recently used first, or null. */
    private @Nullable LinkedHashMap<Long, Long> others;

    private long term;

    // Commands come in runs from one sender, which this spares the lookup.
    private long currentId;
    private long currentPosition;

    /** Returns the highest position appended in the term, or 0. */
    long position(long stream, long inTerm) {
        select(stream, inTerm);
        return currentPosition;
    }

    void appended(long stream, long position, long inTerm) {
        select(stream, inTerm);
        currentPosition = Math.max(currentPosition, position);
    }

    private void select(long id, long inTerm) {
        if (inTerm != term) {
            term = inTerm;
            others = null;
            currentId = id;
            currentPosition = 0;
        } else if (id != currentId) {
            if (others == null) {
                others = new LinkedHashMap<>(2);
            }
            Long known = others.remove(id);
            others.put(currentId, currentPosition);
            if (others.size() >= MAX_STREAMS) {
                others.remove(others.keySet().iterator().next());
            }
            currentId = id;
            currentPosition = known == null ? 0 : known;
        }
    }
}
