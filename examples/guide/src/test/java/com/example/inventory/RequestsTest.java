package com.example.inventory;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.RaftClusterTest;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.util.List;

class RequestsTest {
    @RaftClusterTest(simulated = true)
    void eachSampleAppliesItsCommandOnce(RaftCluster cluster) throws InterruptedException {
        ReplicatedGroup<TextInventory> inventory = cluster.open("inventory", TextInventory::new);
        RaftGroup first = inventory.on("n1");
        RaftGroup second = inventory.on("n2");
        Payload one = Payload.of("apple 1");

        assertEquals("5", cluster.join(Requests.addApples(first)));
        Payload apple = Payload.of("apple");
        assertEquals("6", Requests.readOwnWrite(first, second, one, apple).asString());
        Requests.proposeAll(first, List.of(one, Payload.of("apple 13")));
        assertEquals("21", Requests.proposeWithBackoff(first, one).asString());
        try (RaftSession session = first.openSession().join()) {
            assertEquals("22", Requests.submit(first, session.id(), 1, one).asString());
            assertEquals("22", Requests.submit(second, session.id(), 1, one).asString());
        }
    }
}
