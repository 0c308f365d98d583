package com.example.inventory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.RaftClusterTest;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletionException;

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

    @RaftClusterTest(simulated = true)
    void sessionAppliesEachCommandOnceThroughFailovers(RaftCluster cluster) {
        ReplicatedGroup<TextInventory> inventory = cluster.open("inventory", TextInventory::new);
        String leader = inventory.leader();
        RaftGroup follower = inventory.on(leader.equals("n1") ? "n2" : "n1");
        cluster.later(Duration.ofMillis(50), () -> cluster.isolate(leader));
        Requests.proposeAll(follower, Collections.nCopies(200, Payload.of("apple 1")));
        assertNotEquals(leader, follower.status().leader().value());
        assertEquals("200", follower.read(Payload.of("apple")).join().asString());
    }

    @RaftClusterTest(simulated = true)
    void numberedCommandIsAppliedOnceAfterAnUnknownOutcome(RaftCluster cluster) {
        ReplicatedGroup<TextInventory> inventory = cluster.open("inventory", TextInventory::new);
        String leader = inventory.leader();
        RaftGroup first = inventory.on(leader);
        RaftGroup other = inventory.on(leader.equals("n1") ? "n2" : "n1");
        SessionId id = first.openSession().join().id();
        Payload one = Payload.of("apple 1");
        cluster.isolate(leader);
        Throwable lost =
                assertThrows(CompletionException.class, () -> Requests.submit(first, id, 1, one));
        assertInstanceOf(OutcomeUnknown.class, lost.getCause());
        assertEquals("1", Requests.submit(other, id, 1, one).asString());
        cluster.heal();
        assertEquals("1", Requests.submit(first, id, 1, one).asString());
        assertEquals("2", Requests.readOwnWrite(other, first, one, Payload.of("apple")).asString());
    }

    @RaftClusterTest(simulated = true)
    void backoffDoesNotRepeatACommandWithAnUnknownOutcome(RaftCluster cluster) {
        ReplicatedGroup<TextInventory> inventory = cluster.open("inventory", TextInventory::new);
        RaftGroup leader = inventory.on(inventory.leader());
        cluster.isolate(inventory.leader());
        Throwable lost =
                assertThrows(
                        CompletionException.class,
                        () -> Requests.proposeWithBackoff(leader, Payload.of("apple 1")));
        assertInstanceOf(OutcomeUnknown.class, lost.getCause());
    }
}
