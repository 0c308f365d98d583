package dev.lockstep.raft.model;

/**
 * Identifies a client session (§6.3). The nonce is needed because manual recovery of a group can
 * reuse a log index.
 *
 * @param index the index of the entry that opened the session, at least 1
 * @param nonce a random value chosen by the client
 */
public record SessionId(long index, long nonce) {
    public SessionId {
        if (index < 1) {
            throw new IllegalArgumentException("session index must be at least 1: " + index);
        }
    }

    /** Returns the index and nonce, such as {@code 17-00c0ffee00c0ffee}. */
    @Override
    public String toString() {
        return String.format("%d-%016x", index, nonce);
    }
}
