package com.example.inventory;

import dev.lockstep.raft.client.Authorizer;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.CoordinationPolicy;
import dev.lockstep.raft.spi.AccessPolicy;
import java.util.Map;

/** Confines the remote clients of the coordination group. */
final class ClientRights {
    private ClientRights() {}

    static Authorizer authorizer() {
        AccessPolicy orders =
                CoordinationPolicy.builder("orders")
                        .readKeys("config", "")
                        .writeKeys("services", "orders/")
                        .use("orders/")
                        .build();
        Map<String, AccessPolicy> policies =
                Map.of("CN=orders", orders, "CN=monitor", CoordinationPolicy.readOnly());
        return Authorizer.byPolicy(
                (client, group) ->
                        group.equals(Coordination.DEFAULT_GROUP)
                                ? policies.get(client.name())
                                : null);
    }
}
