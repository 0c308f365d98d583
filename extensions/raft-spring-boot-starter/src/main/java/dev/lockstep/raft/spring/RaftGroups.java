package dev.lockstep.raft.spring;

import dev.lockstep.raft.node.GroupClient;

/** Finds groups by name, whether the application is a member or a remote client. Thread-safe. */
@FunctionalInterface
public interface RaftGroups {
    /**
     * Returns a group.
     *
     * @param name the group's name, which on a member is the name of its state machine bean
     * @throws IllegalArgumentException if this application is a member and has no such group
     */
    GroupClient get(String name);
}
