package dev.lockstep.raft.client;

import static dev.lockstep.raft.client.TestCluster.failure;
import static dev.lockstep.raft.client.TestCluster.seeded;
import static dev.lockstep.raft.client.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The only seed is n1, and only n2 has the group "g". */
class GroupDiscoveryTest {
    private static final Payload X = Payload.of("x");
    private static final NodeId N2 = NodeId.of("n2");

    private final AtomicInteger requestsToMember = new AtomicInteger();
    @TempDir Path directory;
    private TestCluster cluster;
    private String seed;

    @BeforeEach
    void start() throws IOException {
        cluster = new TestCluster(directory);
        cluster.reserve("n1");
        cluster.reserve("n2");
        cluster.host("n1");
        cluster.host("n2").open("g", List.of(N2), new TestCluster.Counter()).awaitReady().join();
        Authorizer atSeed = (client, group, operation) -> !client.hasToken("denied by n1");
        Authorizer atMember =
                (client, group, operation) -> {
                    requestsToMember.incrementAndGet();
                    return !client.hasToken("denied by n2");
                };
        seed = cluster.serve("n1", ClientServer.builder().authorizer(atSeed));
        cluster.serve("n2", ClientServer.builder().authorizer(atMember));
        until(() -> cluster.hosts.get("n1").attributes(N2).containsKey("client"));
    }

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    @Test
    void clientFindsAGroupThatItsSeedLacks() {
        GroupClient group = cluster.remote(seeded(seed));
        assertThat(group.propose(X).join().asLong()).isEqualTo(1);
        assertThat(cluster.remote(seeded(seed)).nextEvents("", 0).join().batches()).hasSize(1);
        assertThat(failure(cluster.remote(seeded(seed)).openSession())).isNull();
    }

    @Test
    void referralGrantsNothing() {
        assertThat(failure(cluster.remote(seeded(seed).token("denied by n1")).propose(X)))
                .hasMessageContaining("not authorized");
        assertThat(requestsToMember).hasValue(0);

        var denied = seeded(seed).token("denied by n2").timeout(Duration.ofMillis(500));
        assertThat(failure(cluster.remote(denied).propose(X))).isInstanceOf(NotDone.class);
        assertThat(cluster.local("n2").read(Payload.EMPTY).join().asLong()).isZero();
    }
}
