package dev.lockstep.raft.message;

/**
 * Replies to a {@link RequestLogTime}.
 *
 * @param sentNanos copied from the request
 * @param millis the sender's log time
 * @param confirmed whether that time derives from a leader's. Otherwise it is the estimate that the
 *     sender made from its wall clock when it started
 */
public record LogTimeReply(long sentNanos, long millis, boolean confirmed) implements Message {
    @Override
    public long term() {
        return 0;
    }
}
