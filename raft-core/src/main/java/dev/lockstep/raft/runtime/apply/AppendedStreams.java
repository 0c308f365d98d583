package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.message.ForwardProposal;
import java.util.LinkedHashMap;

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

    private static final class Stream {
        long position;
    }

    /** Least recently used first. */
    private final LinkedHashMap<Long, Stream> streams = new LinkedHashMap<>(2, 0.75f, true);

    private long term;

    // Commands come in runs from one sender, which this spares the lookup.
    private long currentId;
    private Stream current = new Stream();

    /** Returns the highest position appended in the term, or 0. */
    long position(long stream, long inTerm) {
        return find(stream, inTerm).position;
    }

    void appended(long stream, long position, long inTerm) {
        Stream found = find(stream, inTerm);
        found.position = Math.max(found.position, position);
    }

    private Stream find(long id, long inTerm) {
        if (inTerm != term) {
            term = inTerm;
            streams.clear();
        } else if (id == currentId) {
            return current;
        }
        currentId = id;
        current = streams.computeIfAbsent(id, absent -> new Stream());
        if (streams.size() > MAX_STREAMS) {
            streams.remove(streams.keySet().iterator().next());
        }
        return current;
    }
}
