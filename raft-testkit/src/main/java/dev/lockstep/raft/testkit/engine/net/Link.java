package dev.lockstep.raft.testkit.engine.net;

import dev.lockstep.raft.model.NodeId;

/** Identifies one direction between two hosts. */
public record Link(NodeId from, NodeId to) {
    Link back() {
        return new Link(to, from);
    }

    @Override
    public String toString() {
        return from + "->" + to;
    }
}
