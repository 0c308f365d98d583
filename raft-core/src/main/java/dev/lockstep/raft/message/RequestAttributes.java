package dev.lockstep.raft.message;

/**
 * Asks a host for its attributes. The reply is an {@link AttributesReply}.
 *
 * @param id identifies the request; retries repeat it
 * @param version identifies the sender's own attributes, or is 0 if it has advertised none. A
 *     change prompts the receiver to ask for them
 */
public record RequestAttributes(long id, long version) implements Message {
    @Override
    public long term() {
        return 0;
    }
}
