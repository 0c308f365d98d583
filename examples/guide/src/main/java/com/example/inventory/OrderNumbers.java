package com.example.inventory;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import java.util.Iterator;
import java.util.LinkedHashMap;

/**
 * Order numbers that the leader chooses, and that callers request with an ID of their own. A new
 * leader continues after the highest number, which the only query returns.
 */
final class OrderNumbers
        extends JsonStateMachine<
                OrderNumbers.State, OrderNumbers.Assign, OrderNumbers.Highest, Long> {
    /** The replies are in the order of their timestamps. */
    record State(long highest, LinkedHashMap<String, Reply> replies) {}

    record Reply(long number, long timestampMillis) {}

    /** The term is that of the leadership in which the number was chosen. */
    record Assign(String requestId, long term, long number) {}

    record Highest() {}

    static final Codecs<Assign, Highest, Long> CODECS =
            JsonCodecs.of(Assign.class, Highest.class, Long.class);

    static final long WRONG_TERM = -1;
    static final long RETENTION_MILLIS = 60_000;

    OrderNumbers() {
        super(CODECS, State.class, new State(0, new LinkedHashMap<>()));
    }

    @Override
    protected Long apply(Assign assign, Command entry, EventSink events) {
        removeRepliesBefore(entry.timestampMillis() - RETENTION_MILLIS);
        Reply first = state().replies().get(assign.requestId());
        if (first != null) {
            return first.number(); // a retry, from any host and in any term
        }
        if (assign.term() != entry.position().term()) {
            return WRONG_TERM; // a deposed leader chose this number
        }
        Reply reply = new Reply(assign.number(), entry.timestampMillis());
        state().replies().put(assign.requestId(), reply);
        setState(new State(Math.max(state().highest(), reply.number()), state().replies()));
        return reply.number();
    }

    private void removeRepliesBefore(long timestampMillis) {
        Iterator<Reply> oldest = state().replies().values().iterator();
        while (oldest.hasNext() && oldest.next().timestampMillis() < timestampMillis) {
            oldest.remove();
        }
    }

    @Override
    protected Long read(Highest query) {
        return state().highest();
    }
}
