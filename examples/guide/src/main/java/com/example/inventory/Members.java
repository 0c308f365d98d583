package com.example.inventory;

import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import java.util.stream.Stream;

/** Samples of membership changes. */
final class Members {
    private Members() {}

    static RaftGroup joinAsVoter(RaftHost host) {
        RaftGroup group = host.join("inventory", new Inventory());
        group.awaitVoter(host.identity().node()).join();
        return group;
    }

    static void moveTo(RaftGroup group, String... nodes) {
        group.setVoters(Stream.of(nodes).map(NodeId::of).toList()).join();
    }

    static void replace(RaftGroup group, String node) {
        group.changeMembers(MembershipChange.builder().replace(node).build()).join();
        group.awaitVoter(NodeId.of(node)).join();
    }
}
