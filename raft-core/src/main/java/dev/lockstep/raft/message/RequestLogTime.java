package dev.lockstep.raft.message;

/**
 * Asks a replica for its log time, regardless of term. The reply is a {@link LogTimeReply}.
 *
 * @param sentNanos the sender's monotonic time, echoed in the reply to measure the round trip
 */
public record RequestLogTime(long sentNanos) implements Message {
    @Override
    public long term() {
        return 0;
    }
}
