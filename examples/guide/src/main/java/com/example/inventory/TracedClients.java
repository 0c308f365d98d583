package com.example.inventory;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.metrics.micrometer.MicrometerTracing;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftHost;
import io.micrometer.observation.ObservationRegistry;

/** The sample that traces a group's calls and lock acquisitions. */
record TracedClients(GroupClient orders, Coordination coordination) {
    static TracedClients open(
            ObservationRegistry observationRegistry, RaftClient client, RaftHost host) {
        MicrometerTracing tracing = MicrometerTracing.of(observationRegistry);
        GroupClient orders = tracing.wrap(client.group("orders")); // or a local RaftGroup
        Coordination coordination = Coordination.builder().tracer(tracing).open(host);
        return new TracedClients(orders, coordination);
    }
}
