package dev.lockstep.raft.node.direct;

import dev.lockstep.raft.node.GroupClient;

/**
 * Implemented by a {@link GroupClient} that can bypass its callback thread. It is meant for
 * libraries that have their own threads for application code.
 */
public interface DirectCompletion {
    /**
     * Returns a view whose futures, and those of its sessions, complete on the I/O thread. A
     * dependent stage that blocks stalls all calls, deadlines and keep-alives of the client.
     */
    GroupClient direct();
}
