package com.example.inventory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.lockstep.raft.node.RenewingSession;
import dev.lockstep.raft.node.TypedClient;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.RaftClusterTest;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;

class InventoryConfigurationTest {
    @EnableAutoConfiguration
    @Import(InventoryConfiguration.class)
    record Shop(
            TypedClient<Inventory.Change, Inventory.Count, Inventory.Result> stock,
            RenewingSession<Inventory.Change, Inventory.Result> changes) {}

    @Test
    void stockSurvivesARestart(@TempDir Path directory) {
        String storage = "--lockstep.storage.directory=" + directory;
        for (long expected : new long[] {5, 10}) {
            try (var context =
                    SpringApplication.run(
                            Shop.class,
                            storage,
                            "--lockstep.single-node=true",
                            "--spring.main.web-application-type=none",
                            "--spring.autoconfigure.exclude=org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration")) {
                Shop shop = context.getBean(Shop.class);
                shop.changes().propose(new Inventory.Add("apple", 5)).join();
                assertEquals(
                        new Inventory.Available(expected),
                        shop.stock().read(new Inventory.Count("apple")).join());
            }
        }
    }

    @RaftClusterTest(simulated = true)
    void changeIsAppliedOnceIfTheLeaderFails(RaftCluster cluster) {
        var inventory = cluster.open("inventory", Inventory::new);
        String leader = inventory.leader();
        var follower = inventory.on(Faults.otherThan(cluster, leader));
        try (var changes = new InventoryConfiguration().changes(name -> follower)) {
            var add = new Inventory.Add("apple", 5);
            changes.propose(add).join();
            Faults.afterAppends(cluster, follower, 1, () -> cluster.isolate(leader));
            assertEquals(new Inventory.Available(10), changes.propose(add).join());
            assertEquals(new Inventory.Available(15), changes.propose(add).join());
            assertNotEquals(leader, inventory.leader());
        }
    }
}
