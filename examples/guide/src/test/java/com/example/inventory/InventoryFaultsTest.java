package com.example.inventory;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.testkit.RaftSimulation;
import dev.lockstep.raft.testkit.SimulationOf;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.RaftClusterTest;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import org.junit.jupiter.api.Test;

class InventoryFaultsTest {
    @RaftClusterTest(nodes = 3, simulated = true)
    void majorityServesDuringPartition(RaftCluster cluster) {
        ReplicatedGroup<Inventory> inventory = cluster.open("inventory", Inventory::new);
        cluster.isolate(inventory.leader());
        assertEquals("5", inventory.onLeader().propose(Payload.of("apple 5")).join().asString());
        cluster.heal();
        inventory.assertSameState(machine -> machine.query(Payload.of("apple")));
    }

    @Test
    void survivesRandomFaults() {
        SimulationOf simulation =
                RaftSimulation.of(Inventory::new)
                        .commands(random -> Payload.of("apple " + random.nextInt(-5, 6)))
                        .questions(random -> Payload.of("apple"));
        for (long seed = 1; seed <= Long.getLong("seeds", 1); seed++) {
            simulation.run(seed); // throws SimulationFailure if a check fails
        }
    }
}
