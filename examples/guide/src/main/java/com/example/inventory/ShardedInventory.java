package com.example.inventory;

import com.example.inventory.Inventory.Add;
import com.example.inventory.Inventory.Count;
import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.shards.Shards;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Path;

/** The example of the guide to shards. */
final class ShardedInventory {
    private ShardedInventory() {}

    static long run(String node, String peers, String clientAddress, Path data) throws IOException {
        var builder = RaftHost.builder().cluster("shop").node(node).peers(peers);
        builder.storage(FileStorage.in(data)).transport(NettyTransport.plaintext());
        try (RaftHost host = builder.start();
                ClientServer server = ClientServer.builder().listen(clientAddress).start(host);
                RaftClient client =
                        RaftClient.builder().cluster("shop").seeds(server.address()).build()) {
            Shards shards =
                    Shards.builder("inventory", 24)
                            .machine(group -> new Inventory())
                            .start(host, client::group);
            shards.awaitReady().join();
            var inventory = shards.typed(Inventory.CODECS);
            inventory.forKey("apple").propose(new Add("apple", 5)).join();
            return inventory.forKey("apple").query(new Count("apple")).join().count();
        }
    }
}
