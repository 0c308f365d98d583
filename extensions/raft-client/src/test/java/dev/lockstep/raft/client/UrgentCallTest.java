package dev.lockstep.raft.client;

import static dev.lockstep.raft.client.TestCluster.seeded;
import static dev.lockstep.raft.client.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.ReadLevel;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Keep-alives pass the queues of a client, of its server and of the host's callbacks. */
@Tag("slow")
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class UrgentCallTest {
    private static final Payload KEEP_ALIVE = TestCluster.Counter.ESSENTIAL;

    private TestCluster cluster;

    @BeforeEach
    void create(@TempDir Path directory) {
        cluster = new TestCluster(directory);
    }

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    @Test
    void keepAlivePassesFullWindowsAndBusyExecutors() throws Exception {
        AtomicBoolean busy = new AtomicBoolean();
        CompletableFuture<Void> idle = new CompletableFuture<>();
        Executor executor =
                task -> {
                    if (busy.get()) {
                        var unused = idle.thenRun(task);
                    } else {
                        task.run();
                    }
                };
        cluster.reserve("n1");
        RaftHost host = cluster.builder("n1").callbacks(executor).start();
        cluster.hosts.put("n1", host);
        RaftGroup local = host.open("g", new TestCluster.Counter());
        local.awaitReady().join();
        String address = cluster.serve("n1", ClientServer.builder().maxRequestsPerClient(8));
        GroupClient remote = cluster.remote(seeded(address).callbacks(executor));
        remote.propose(Payload.of("connect")).join();

        busy.set(true);
        try {
            Payload large = Payload.wrap(new byte[64 << 10]);
            while (!remote.propose(large).isCompletedExceptionally()) {}
            while (!remote.propose(Payload.EMPTY).isCompletedExceptionally()) {}

            assertThat(remote.proposeUrgent(KEEP_ALIVE).get(10, TimeUnit.SECONDS).asLong())
                    .isLessThan(12);
            assertThat(local.proposeUrgent(KEEP_ALIVE).join().asLong()).isLessThan(13);
        } finally {
            busy.set(false);
            idle.complete(null);
        }
    }

    @Test
    void forwardedKeepAlivePassesABlockedCallback() throws Exception {
        cluster.start("n1", "n2");
        boolean firstLeads = NodeId.of("n1").equals(cluster.local("n1").status().leader());
        RaftGroup follower = cluster.local(firstLeads ? "n2" : "n1");
        Thread test = Thread.currentThread();
        CompletableFuture<Void> blocked = new CompletableFuture<>();
        CompletableFuture<Void> released = new CompletableFuture<>();
        try {
            while (!blocked.isDone()) {
                var callback =
                        follower.propose(Payload.EMPTY)
                                .thenRun(
                                        () -> {
                                            if (!Thread.currentThread().equals(test)) {
                                                blocked.complete(null);
                                                released.join();
                                            }
                                        });
                until(() -> blocked.isDone() || callback.isDone());
            }

            assertThat(follower.proposeUrgent(KEEP_ALIVE).get(20, TimeUnit.SECONDS).asLong())
                    .isGreaterThan(1);
        } finally {
            released.complete(null);
        }
    }

    @Test
    void keepAlivesAvoidAConnectionThatIsBusyWithLargeResponses() throws Exception {
        cluster.start("n1");
        GroupClient remote = cluster.remote(seeded(cluster.serve("n1")));
        remote.propose(Payload.of("connect")).join();
        cluster.links.get("n1").pausePerChunkNanos = 100_000_000;
        CompletableFuture<Payload> large = remote.read(Payload.of(24L << 20), ReadLevel.LOCAL);

        // A holder repeats its keep-alive. An earlier one stays behind the large response.
        List<CompletableFuture<Payload>> attempts = new ArrayList<>();
        boolean overtaken = false;
        while (!overtaken && !large.isDone()) {
            CompletableFuture<Payload> attempt = remote.proposeUrgent(KEEP_ALIVE);
            overtaken =
                    attempt.copy().completeOnTimeout(null, 500, TimeUnit.MILLISECONDS).join()
                                    != null
                            && attempts.stream().anyMatch(earlier -> !earlier.isDone());
            attempts.add(attempt);
        }
        assertThat(overtaken).isTrue();
        assertThat(large).isNotDone();
    }
}
