package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.RaftClusterTest;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.io.IOException;
import org.junit.jupiter.api.Tag;

class NumberedClientTest {
    /** All that survives a restart. */
    private SessionCommand stored;

    private void store(SessionCommand command) {
        stored = command;
    }

    @RaftClusterTest(simulated = true)
    void eachCommandIsAppliedOnceWhereverTheProcessCrashes(RaftCluster cluster) throws IOException {
        ReplicatedGroup<TextInventory> inventory = cluster.open("inventory", TextInventory::new);
        for (int steps = 1; steps <= 3; steps++) {
            var client = new NumberedClient(inventory.on("n1"), this::store);
            SessionCommand next = client.prepare(stored, Payload.of("apple 100"));
            if (steps == 2) {
                var unusedInFlight = inventory.on("n1").proposeOnce(next);
            } else if (steps == 3) {
                client.send(next);
            }
            cluster.kill("n1");
            cluster.start("n1");

            client = new NumberedClient(inventory.on("n1"), this::store);
            assertThat(client.send(stored).asString()).isEqualTo("" + (107 * steps - 7));
            assertThat(client.send(client.prepare(stored, Payload.of("apple 7"))).asString())
                    .isEqualTo("" + 107 * steps);
        }
    }

    @RaftClusterTest(nodes = 1)
    @Tag("slow")
    void repetitionGetsTheFirstResultAfterACleanRestart(RaftCluster cluster) throws IOException {
        cluster.open("inventory", TextInventory::new);
        RaftHost host = cluster.host("n1");
        try (ClientServer server = ClientServer.builder().listen("127.0.0.1:0").start(host)) {
            RaftClient.Builder builder =
                    RaftClient.builder()
                            .cluster(host.identity().cluster().value())
                            .seeds(server.address());
            for (int run = 0; run < 2; run++) {
                try (RaftClient remote = builder.build()) {
                    var client = new NumberedClient(remote.group("inventory"), this::store);
                    SessionCommand command =
                            run == 0 ? client.prepare(null, Payload.of("apple 100")) : stored;
                    assertThat(client.send(command).asString()).isEqualTo("100");
                }
            }
        }
    }
}
