package dev.lockstep.raft.client;

/** Decides which requests a {@link ClientServer} accepts. */
@FunctionalInterface
public interface Authorizer {
    /** The kinds of access to a group. No client can change membership. */
    enum Operation {
        /** Proposing commands, and opening, using and closing sessions. */
        PROPOSE,
        /** Reading at any level. */
        READ,
        /** Receiving published events. */
        SUBSCRIBE
    }

    /**
     * Returns whether a client may perform an operation. Called for every request on the server's
     * network thread, so it must be fast and must not block. An exception denies the request.
     *
     * <p>A client that is allowed any operation on a group may learn its members' addresses. The
     * server asks about each operation in turn to decide that.
     */
    boolean allows(ClientIdentity client, String group, Operation operation);
}
