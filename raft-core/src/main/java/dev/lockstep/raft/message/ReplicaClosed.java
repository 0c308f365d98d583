package dev.lockstep.raft.message;

/**
 * Announces that a full voter of a group with witnesses has closed, so that the leader does not
 * wait for its acknowledgements.
 */
public record ReplicaClosed() implements Message {
    @Override
    public long term() {
        return 0;
    }
}
