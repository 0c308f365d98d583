package com.example.inventory;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.example.inventory.Inventory.Add;
import com.example.inventory.Inventory.Count;
import com.example.inventory.Inventory.Reserve;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.RaftClusterTest;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;

class InventoryTest {
    @RaftClusterTest(nodes = 3, simulated = true)
    void reservationSurvivesLeaderFailureAndExpires(RaftCluster cluster) {
        ReplicatedGroup<Inventory> inventory = cluster.open("inventory", Inventory::new);
        inventory.onLeader().typed(Inventory.CODECS).propose(new Add("apple", 5)).join();
        inventory.onLeader().snapshot().join();

        String oldLeader = inventory.leader();
        cluster.kill(oldLeader);
        inventory.onLeader().typed(Inventory.CODECS).propose(new Reserve("o1", "apple", 2)).join();

        cluster.start(oldLeader); // restores its snapshot and catches up
        var restarted = inventory.on(oldLeader).typed(Inventory.CODECS);
        assertEquals(3, restarted.query(new Count("apple")).join().count());

        inventory.skipToNextDeadline();
        assertEquals(5, restarted.query(new Count("apple")).join().count());
    }
}
