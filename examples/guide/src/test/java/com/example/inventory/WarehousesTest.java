package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.testkit.cluster.RaftCluster;
import org.junit.jupiter.api.Test;

class WarehousesTest {
    @Test
    void refusedTransferChangesNothing() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            var group = cluster.openDurable("stock", Warehouses::new);
            var stock = group.onLeader().typed(Warehouses.CODECS);
            var first = stock.propose(new Warehouses.Transfer(Warehouses.SUPPLIER, "east", 5));
            var second = stock.propose(new Warehouses.Transfer("east", "west", 6));

            assertThat(first.join()).isEqualTo("moved");
            assertThat(second.join()).isEqualTo("out of stock");
            for (String node : cluster.nodes()) {
                var replica = group.on(node).typed(Warehouses.CODECS);
                assertThat(replica.read("east").join()).isEqualTo("5 in stock");
                assertThat(replica.read("west").join()).isEqualTo("0 in stock");
            }
        }
    }
}
