package com.example.inventory;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.example.inventory.Inventory.Add;
import com.example.inventory.Inventory.Available;
import com.example.inventory.Inventory.Count;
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
        var client = inventory.onLeader().typed(Inventory.CODECS);
        assertEquals(new Available(5), client.propose(new Add("apple", 5)).join());
        cluster.heal();
        inventory.assertSameState(machine -> machine.read(new Count("apple")));
    }

    @Test
    void survivesRandomFaults() {
        var commands = Inventory.CODECS.commands();
        SimulationOf simulation =
                RaftSimulation.of(Inventory::new)
                        .commands(random -> commands.encode(new Add("apple", random.nextInt(9))))
                        .questions(random -> Inventory.CODECS.queries().encode(new Count("apple")));
        for (long seed = 1; seed <= Long.getLong("seeds", 1); seed++) {
            simulation.run(seed); // throws SimulationFailure if a check fails
        }
    }
}
