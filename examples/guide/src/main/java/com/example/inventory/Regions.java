package com.example.inventory;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.PeerResolver;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Samples of a service that creates a group per region at run time, on hosts that it chooses. */
final class Regions {
    private Regions() {}

    static RaftHost start(RaftHost.Builder host, String node, PeerResolver registry)
            throws IOException {
        return host.node(node).peers(registry, node).start(); // lists only itself
    }

    /** Call it on each of the hosts, and again after each restart. */
    static RaftGroup open(RaftHost host, String region, List<NodeId> firstHosts) {
        return host.open(region, firstHosts, new Stock());
    }

    /** Call it on an old host, once the new one has opened the region. */
    static CompletableFuture<?> move(RaftGroup region, List<NodeId> newHosts) {
        return region.setVoters(newHosts);
    }

    static CompletableFuture<Long> importStock(
            RaftHost host, String region, List<NodeId> founders, Map<String, Long> oldStock) {
        Stock stock = new Stock();
        stock.load(oldStock); // the same data on every founder
        RaftGroup group = host.open(region, founders, stock);
        return group.awaitReady().thenCompose(applied -> group.snapshot());
    }
}
