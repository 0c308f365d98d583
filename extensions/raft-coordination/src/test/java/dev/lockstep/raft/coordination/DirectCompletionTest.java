package dev.lockstep.raft.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("slow")
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DirectCompletionTest {
    @Test
    void remoteCoordinationWorksWhileTheClientsCallbacksAreStalled() throws Exception {
        try (RaftCluster cluster = RaftCluster.real(1)) {
            RaftHost host = cluster.host(cluster.nodes().get(0));
            try (Coordination member = Coordination.open(host);
                    ClientServer server = ClientServer.builder().listen("127.0.0.1:0").start(host);
                    RaftClient client =
                            RaftClient.builder()
                                    .cluster(host.identity().cluster().value())
                                    .seeds(server.address())
                                    .callbacks(neverRun -> {})
                                    .build();
                    Coordination remote =
                            Coordination.connect(client.group(Coordination.DEFAULT_GROUP))) {
                Permit first = remote.lock("a").acquireAsync().get();
                CompletableFuture<Permit> second = remote.lock("a").acquireAsync();
                first.close();
                assertThat(second.get().token()).isGreaterThan(first.token());
                assertThat(member.lock("a").isLocked()).isTrue();

                CompletableFuture<String> thread = new CompletableFuture<>();
                remote.map("m")
                        .watch("k", change -> thread.complete(Thread.currentThread().getName()));
                remote.map("m").put("k", "v");
                assertThat(thread.get()).isEqualTo("lockstep-coordination-callbacks");
            }
        }
    }
}
