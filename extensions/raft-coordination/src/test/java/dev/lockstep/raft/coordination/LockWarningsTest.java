package dev.lockstep.raft.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.client.OutageLog;
import dev.lockstep.raft.coordination.client.callback.Callbacks;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.storage.FileStorage;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(value = 90, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LockWarningsTest {
    @Test
    void tryLockNamesASilentSeed() throws Exception {
        try (var silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                var warnings = new Warnings(OutageLog.class)) {
            String seed = "127.0.0.1:" + silent.getLocalPort();
            try (var client = RaftClient.builder().cluster("c").seeds(seed).build();
                    var job = Coordination.connect(client.group("coordination"))) {
                assertThat(job.lock("nightly").tryLock(3, TimeUnit.SECONDS)).isFalse();
                assertThat(warnings.lines).singleElement().asString().contains("nightly", seed);
            }
        }
    }

    @Test
    void waitThatEndangersAHoldTimeIsLogged(@TempDir Path directory) throws Exception {
        CompletableFuture<Void> released = new CompletableFuture<>();
        CompletableFuture<Void> blocked = new CompletableFuture<>();
        try (var warnings = new Warnings(Callbacks.class);
                var host =
                        RaftHost.builder()
                                .cluster("test")
                                .node("n1")
                                .peers("n1=h:1")
                                .storage(FileStorage.in(directory).withSegmentBytes(1 << 20))
                                .transport(new RestoredGroupTest.NoNetwork())
                                .start();
                var app =
                        Coordination.builder().callbackOverlap(CallbackOverlap.NEVER).open(host)) {
            app.election("e")
                    .join(
                            "a",
                            permit -> {
                                blocked.complete(null);
                                released.join();
                            });
            blocked.join();
            await().atMost(Duration.ofMinutes(1))
                    .until(
                            () -> {
                                var unused =
                                        app.lock("order", Duration.ofSeconds(1)).acquireAsync();
                                return warnings.lines.stream()
                                        .anyMatch(line -> line.contains("callbackOverlap"));
                            });
        } finally {
            released.complete(null);
        }
    }
}
