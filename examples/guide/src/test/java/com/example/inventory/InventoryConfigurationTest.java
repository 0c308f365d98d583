package com.example.inventory;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.lockstep.raft.node.TypedClient;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;

class InventoryConfigurationTest {
    @EnableAutoConfiguration
    @Import(InventoryConfiguration.class)
    record Shop(TypedClient<Inventory.Change, Inventory.Count, Inventory.Result> stock) {}

    @Test
    void stockSurvivesARestart(@TempDir Path directory) {
        String storage = "--lockstep.storage.directory=" + directory;
        for (long expected : new long[] {5, 10}) {
            try (var context = SpringApplication.run(Shop.class, storage)) {
                var stock = context.getBean(Shop.class).stock();
                assertEquals(
                        new Inventory.Available(expected),
                        stock.propose(new Inventory.Add("apple", 5)).join());
            }
        }
    }
}
