package com.example.inventory;

import dev.lockstep.raft.node.RenewingSession;
import dev.lockstep.raft.node.TypedClient;
import dev.lockstep.raft.spring.RaftGroups;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** The inventory in a Spring Boot application. */
@Configuration
class InventoryConfiguration {
    @Bean("inventory") // the group's name, which must not change
    Inventory inventory() {
        return new Inventory();
    }

    @Bean // inject this, and call stock.query(new Count("apple"))
    TypedClient<Inventory.Change, Inventory.Count, Inventory.Result> stock(RaftGroups groups) {
        return groups.get("inventory").typed(Inventory.CODECS);
    }

    @Bean // inject this, and call changes.propose(new Add("apple", 5))
    RenewingSession<Inventory.Change, Inventory.Result> changes(RaftGroups groups) {
        return groups.get("inventory").typed(Inventory.CODECS).renewingSession();
    }
}
