package dev.lockstep.raft.benchmarks.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.Test;

class WorkloadTest {
    private final AtomicLong nanoTime = new AtomicLong();
    private final Window window = new Window(Duration.ofSeconds(1), nanoTime::get);

    @Test
    void countsOnlyOperationsThatCompleteInTheWindow() throws Exception {
        var mutex = Adapter.Mutex.of(new ReentrantLock());

        new LockWorkload(List.of(mutex), false, () -> nanoTime.addAndGet(10_000_000)).run(window);

        assertThat(window.result().perSecond()).isEqualTo(100);
        assertThat(window.result().p50Nanos()).isBetween(10_000_000L, 10_010_000L);
    }

    @Test
    void lockThatAdmitsTwoHoldersFailsTheRun() {
        var broken = new Adapter.Mutex(() -> {}, () -> {});
        var workload =
                new LockWorkload(List.of(broken, broken), true, new CountDownLatch(1)::await);

        assertThatThrownBy(() -> workload.run(window))
                .hasRootCauseMessage("two clients held the same lock");
    }
}
