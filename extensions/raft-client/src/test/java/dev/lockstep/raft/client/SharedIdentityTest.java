package dev.lockstep.raft.client;

import static dev.lockstep.raft.client.TestCluster.seeded;
import static dev.lockstep.raft.client.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class SharedIdentityTest {
    @Test
    void clientsOfOneAddressShareTheConnectionsOfAllHosts(@TempDir Path directory)
            throws Exception {
        try (TestCluster cluster = new TestCluster(directory)) {
            cluster.start("n1", "n2", "n3");
            List<String> seeds = new ArrayList<>();
            for (String node : cluster.hosts.keySet()) {
                seeds.add(cluster.serve(node, ClientServer.builder().maxConnectionsPerClient(2)));
            }
            List<GroupClient> fleet = new ArrayList<>();
            for (int i = 1; i <= 4; i++) {
                RaftClient.Builder client = seeded(seeds.toArray(String[]::new));
                fleet.add(cluster.remote(client.timeout(Duration.ofSeconds(20))));
                assertThat(fleet.get(i - 1).propose(Payload.of("x")).get().asLong()).isEqualTo(i);
            }

            String leader =
                    cluster.hosts.keySet().stream()
                            .filter(node -> cluster.local(node).status().role() == Role.LEADER)
                            .findAny()
                            .orElseThrow();
            cluster.servers.remove(leader).close();
            cluster.hosts.remove(leader).close();
            until(
                    () ->
                            cluster.hosts.keySet().stream()
                                    .anyMatch(
                                            node ->
                                                    cluster.local(node).status().role()
                                                            == Role.LEADER));

            for (GroupClient client : fleet) {
                assertThat(client.read(Payload.EMPTY).get().asLong()).isEqualTo(4);
            }
        }
    }
}
