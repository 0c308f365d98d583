package dev.lockstep.raft.core.state;

import dev.lockstep.raft.model.Fault;

/** The role changes that a component may trigger without depending on the roles themselves. */
public interface RoleTransitions {
    /** Becomes a follower with no known leader, in the current term or a later one. */
    void becomeFollower(long term);

    /** Stops the replica permanently and discards its pending effects. */
    void halt(Fault why);

    /** Reports the current role, term and leader to the host. */
    void announceRole();
}
