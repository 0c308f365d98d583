package com.example.inventory;

import dev.lockstep.raft.shards.Shards;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

@Configuration
class ShardedConfiguration {
    @Bean // inject Shards, and call shards.typed(Inventory.CODECS).forKey("apple")
    Shards.Builder inventoryShards() {
        return Shards.builder("inventory", 24).machine(group -> new Inventory());
    }
}
