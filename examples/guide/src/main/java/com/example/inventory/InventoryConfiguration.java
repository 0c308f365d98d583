package com.example.inventory;

import dev.lockstep.raft.node.TypedClient;
import dev.lockstep.raft.spring.RaftGroups;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** The inventory in a Spring Boot application. */
@Configuration
class InventoryConfiguration {
    @Bean("inventory") // the group's name: a renamed bean opens a new, empty group
    Inventory inventory() {
        return new Inventory();
    }

    @Bean // inject this, and call stock.propose(new Add("apple", 5))
    TypedClient<Inventory.Change, Inventory.Count, Inventory.Result> stock(RaftGroups groups) {
        return groups.get("inventory").typed(Inventory.CODECS);
    }
}
