package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.testkit.RaftSimulation;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.RaftClusterTest;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The guides' state machines in memory, under crashes, partitions and restores of snapshots. */
class StateMachineSamplesTest {
    @Test
    @Tag("slow")
    void textInventorySurvivesRandomFaultsAndBadInput() {
        RaftSimulation.of(TextInventory::new)
                .commands(
                        random ->
                                Payload.of(
                                        item(random)
                                                + (random.nextInt(9) == 0
                                                        ? ""
                                                        : " " + random.nextInt(-5, 9))))
                .questions(random -> Payload.of(item(random)))
                .run(1);
    }

    @Test
    @Tag("slow")
    void inventorySurvivesRandomFaultsAndRepeatedOrders() {
        var codecs = Inventory.CODECS;
        RaftSimulation.of(Inventory::new)
                .commands(random -> codecs.commands().encode(change(random)))
                .questions(random -> codecs.queries().encode(new Inventory.Count(item(random))))
                .run(1);
    }

    @RaftClusterTest(simulated = true)
    void ticketIsSoldOnceIfTheLeaderFails(RaftCluster cluster) {
        var tickets = cluster.open("tickets", Tickets::new);
        String leader = tickets.leader();
        var follower = tickets.on(Faults.otherThan(cluster, leader));
        // The first entry opens the session.
        Faults.afterAppends(cluster, follower, 2, () -> cluster.isolate(leader));

        try (var session = follower.typed(Tickets.CODECS).renewingSession()) {
            assertThat(Tickets.buyTicket(session)).isEqualTo(1);
        }
        assertThat(follower.typed(Tickets.CODECS).read(Tickets.Count.SOLD).join()).isEqualTo(1);
        assertThat(tickets.leader()).isNotEqualTo(leader);
    }

    private static Inventory.Change change(RandomGenerator random) {
        String order = "o" + random.nextInt(50);
        return switch (random.nextInt(3)) {
            case 0 -> new Inventory.Add(item(random), random.nextInt(-2, 5));
            case 1 -> new Inventory.Reserve(order, item(random), random.nextInt(1, 4));
            default -> new Inventory.Confirm(order);
        };
    }

    private static String item(RandomGenerator random) {
        return random.nextBoolean() ? "apple" : "pear";
    }
}
