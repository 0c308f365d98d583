package dev.lockstep.raft.harness.workload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.harness.history.Response;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClientsTest {
    private static final List<String> NODES = List.of("n1", "n2");

    private final MemoryStore store = new MemoryStore();
    @TempDir Path directory;

    @Test
    void correctServicePasses() throws Exception {
        assertThat(run((node, timeout) -> store, NODES)).hasSize(4).allMatch(CheckResult::passed);
    }

    @Test
    void deposedLeaderThatServesReadsIsCaught() throws Exception {
        MemoryStore stale = new MemoryStore();
        Client deposed =
                request -> request.isRead() ? stale.invoke(request) : Response.unknown("timeout");
        assertThat(run((node, timeout) -> deposed, NODES))
                .hasSize(4)
                .allSatisfy(result -> assertThat(result.involved().get(0).node()).isEqualTo("n2"));
    }

    @Test
    void lostResponseIsUnknown() throws Exception {
        Client mute =
                request -> {
                    store.invoke(request);
                    throw new IOException("timeout");
                };
        assertThat(run((node, timeout) -> mute, List.of("n1")))
                .allMatch(result -> result.passed() && result.failed() == 0)
                .anyMatch(result -> result.unknown() > 0);
    }

    @Test
    void nodeThatServesNoFinalReadFailsTheRun() {
        Client.Factory down =
                (node, timeout) -> {
                    throw new IOException("refused");
                };
        assertThatThrownBy(() -> run(down, NODES))
                .hasMessageContainingAll(
                        "n2 did not serve the final read", "FAILED (not sent: refused)");
    }

    @Test
    void exceptionInAClientFailsTheRun() {
        Client broken =
                request -> {
                    throw new IllegalArgumentException("unexpected reply");
                };
        assertThatThrownBy(() -> run((node, timeout) -> broken, List.of("n1")))
                .hasRootCauseMessage("unexpected reply");
    }

    /** Runs until n1, which is correct, has had 100 writes, and n2 has been contacted. */
    private List<CheckResult> run(Client.Factory n2, List<String> finalNodes) throws Exception {
        CountDownLatch writes = new CountDownLatch(100);
        CountDownLatch contacted = new CountDownLatch(1);
        Client.Factory factory =
                (node, timeout) -> {
                    if (node.equals("n2")) {
                        contacted.countDown();
                        return n2.connect(node, timeout);
                    }
                    return request -> {
                        if (!request.isRead()) {
                            writes.countDown();
                        }
                        return store.invoke(request);
                    };
                };
        Path file = directory.resolve("history.ndjson");
        try (Clients clients =
                Clients.start(
                        Workloads.all(), NODES, factory, 20_000, 1, file, System.nanoTime())) {
            writes.await();
            contacted.await();
            clients.finish(finalNodes, Duration.ZERO);
        }
        return HistoryCheck.check(file, Workloads.all());
    }
}
