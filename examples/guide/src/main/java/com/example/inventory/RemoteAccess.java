package com.example.inventory;

import dev.lockstep.raft.client.Authorizer;
import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.transport.netty.TlsOptions;
import java.io.IOException;
import java.nio.file.Path;

/** Serves the inventory to other processes, and uses it from one. */
final class RemoteAccess {
    private RemoteAccess() {}

    static ClientServer serve(RaftHost host) throws IOException {
        TlsOptions tls = TlsOptions.of(Path.of("n1.pem"), Path.of("client-ca.crt"));
        Authorizer onlyOrdersWrites =
                (client, group, operation) ->
                        operation != Authorizer.Operation.PROPOSE
                                || client.name().equals("CN=orders");
        return ClientServer.builder()
                .listen("n1.example.com:7200")
                .tls(tls)
                .authorizer(onlyOrdersWrites)
                .start(host);
    }

    static Payload propose(Payload command) {
        try (RaftClient client =
                RaftClient.builder()
                        .cluster("shop")
                        .seeds("n1.example.com:7200", "n2.example.com:7200")
                        .tls(TlsOptions.of(Path.of("orders.pem"), Path.of("peer-ca.crt")))
                        .build()) {
            GroupClient inventory = client.group("inventory");
            return inventory.propose(command).join();
        }
    }
}
