package dev.lockstep.raft.runtime.proposal;

import dev.lockstep.raft.message.ForwardProposal;
import java.util.LinkedHashMap;
import java.util.Map;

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

    /** The positions, least recently used first. */
    private final Map<Long, Position> positions = new LinkedHashMap<>(2, 0.75f, true);

    private long term;

    /** The result of the last lookup, which serves the rest of a batch. */
    private Position recent = new Position(0);

    /** The highest position of one stream that has been appended in the term, or 0. */
    static final class Position {
        private final long stream;
        long appended;

        private Position(long stream) {
            this.stream = stream;
        }
    }

    /** Returns a stream's position, which the caller raises. Stream 0 has none and stays at 0. */
    Position of(long stream, long inTerm) {
        if (inTerm != term) {
            term = inTerm;
            positions.clear();
        } else if (recent.stream == stream) {
            return recent;
        }
        Position position = positions.get(stream);
        if (position == null) {
            position = new Position(stream);
            if (stream != 0) {
                positions.put(stream, position);
            }
            if (positions.size() > MAX_STREAMS) {
                positions.remove(positions.keySet().iterator().next());
            }
        }
        recent = position;
        return position;
    }
}
