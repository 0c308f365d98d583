package com.example.inventory;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.RaftClusterTest;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;

class InventoryTest {
    @RaftClusterTest(nodes = 3, simulated = true)
    void stockSurvivesLeaderFailure(RaftCluster cluster) {
        ReplicatedGroup<Inventory> inventory = cluster.open("inventory", Inventory::new);
        inventory.onLeader().propose(Payload.of("apple 5")).join();
        inventory.onLeader().snapshot().join();

        String oldLeader = inventory.leader();
        cluster.kill(oldLeader);
        assertEquals("3", inventory.onLeader().propose(Payload.of("apple -2")).join().asString());

        cluster.start(oldLeader); // restores its snapshot and catches up
        assertEquals("3", inventory.on(oldLeader).read(Payload.of("apple")).join().asString());
    }
}
