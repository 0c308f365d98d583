package dev.lockstep.raft.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class TestThreadTest {
    private final TestThread thread =
            new TestThread(new VirtualTime(1), () -> {}, Duration.ofMillis(20));

    @AfterEach
    void close() {
        thread.close();
    }

    private CompletableFuture<Object> ask() {
        thread.enter();
        try {
            return thread.waitable(NodeId.of("n1"), true, new CompletableFuture<>(), any -> any);
        } finally {
            thread.leave();
        }
    }

    @Test
    @SuppressWarnings("DistinctVarargsChecker") // each call returns a new value
    void waitOnForeignFutureFailsWithAdvice() {
        assertThatThrownBy(() -> CompletableFuture.allOf(ask(), ask()).join())
                .hasRootCauseInstanceOf(IllegalStateException.class)
                .hasMessageContaining("wait with RaftCluster.join");
        assertThat(thread.wasBlocked()).isTrue();
        assertThat(thread.waitAdvice()).isEmpty();
    }

    @Test
    void waitOnIncompleteFutureTimesOut() {
        assertThatThrownBy(() -> ask().join())
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("timed out after 10 minutes");
    }

    @Test
    void secondThreadIsRefused() {
        thread.enter();
        try {
            assertThatThrownBy(() -> CompletableFuture.supplyAsync(() -> ask().isDone()).join())
                    .hasRootCauseInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("one thread at a time");
        } finally {
            thread.leave();
        }
    }
}
