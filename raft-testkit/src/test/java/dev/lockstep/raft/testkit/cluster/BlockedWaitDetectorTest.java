package dev.lockstep.raft.testkit.cluster;

import static dev.lockstep.raft.testkit.cluster.BlockedWaitDetector.MAX_WAITING_CHECKS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.machines.Sum;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class BlockedWaitDetectorTest {
    private final BlockedWaitDetector detector = new BlockedWaitDetector();
    private final ExecutorService executor = Executors.newSingleThreadExecutor();
    private final Thread thread =
            CompletableFuture.supplyAsync(Thread::currentThread, executor).join();
    private CompletableFuture<Sum> awaited = new CompletableFuture<>();

    @AfterEach
    void close() throws InterruptedException {
        endWait();
        executor.shutdown();
        assertThat(executor.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
    }

    private void beginWait() {
        beginWait(CompletableFuture::join);
    }

    private void beginWait(Consumer<CompletableFuture<Sum>> waiter) {
        endWait();
        CompletableFuture<Sum> next = new CompletableFuture<>();
        awaited = next;
        executor.execute(() -> waiter.accept(next));
        await().pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofMinutes(1))
                .until(() -> next.getNumberOfDependents() > 0 && isParked());
    }

    private boolean isParked() {
        return LockSupport.getBlocker(thread) != null && thread.getState() == Thread.State.WAITING;
    }

    private void endWait() {
        awaited.complete(new Sum());
    }

    /** Returns the number of the check that reports the thread, or 0 if none does. */
    private int reportingCheck(boolean hasPendingCalls, Runnable beforeEach) {
        for (int check = 1; check <= 2 * MAX_WAITING_CHECKS; check++) {
            beforeEach.run();
            if (detector.check(thread, 1, hasPendingCalls)) {
                return check;
            }
        }
        return 0;
    }

    @Test
    void waitWithPendingCallsIsReportedAfterOneInterval() {
        beginWait();
        assertThat(reportingCheck(true, () -> {})).isEqualTo(2);
    }

    @Test
    void waitWithoutPendingCallsIsReportedOnlyAtTheLimit() {
        beginWait();
        assertThat(reportingCheck(false, () -> {})).isEqualTo(1 + MAX_WAITING_CHECKS);
        assertThat(detector.sawLongWait()).isTrue();
    }

    @Test
    void briefWaitAfterOtherWorkIsNotReported() {
        assertThat(reportingCheck(true, () -> {})).isZero();
        beginWait();
        assertThat(detector.check(thread, 1, true)).isFalse();
    }

    @Test
    void seriesOfBriefWaitsIsReportedOnlyAtTheLimit() {
        assertThat(reportingCheck(true, this::beginWait)).isEqualTo(1 + MAX_WAITING_CHECKS);
        assertThat(detector.sawLongWait()).isFalse();
    }

    @Test
    void waitIsNotReportedWhileTheClusterIsUsed() {
        beginWait();
        for (int check = 0; check < 4 * MAX_WAITING_CHECKS; check++) {
            assertThat(detector.check(thread, 1 + check / 2, check % 2 == 0)).isFalse();
        }
    }

    @Test
    void watchdogLeavesATestWithoutPendingCallsAndKeepsAdvice() {
        TestThread test = new TestThread(new VirtualTime(1), () -> {}, Duration.ofDays(1));
        beginWait(
                work -> {
                    test.enter();
                    test.leave();
                    work.join();
                });
        test.checkBlocked();
        assertThat(test.waitAdvice()).isEmpty();
        test.checkBlocked();
        assertThat(test.wasBlocked()).isFalse();
        assertThat(test.waitAdvice()).contains("RaftCluster.join");
    }

    @Test
    void slowCloseIsReportedOnlyAtTheLimit() {
        record Store(CompletableFuture<?> deletion) {
            void close() {
                deletion.join();
            }
        }
        beginWait(deletion -> new Store(deletion).close());
        assertThat(reportingCheck(true, () -> {})).isEqualTo(1 + MAX_WAITING_CHECKS);
    }

    @Test
    void slowStateMachineFactoryIsReportedOnlyAtTheLimit() {
        beginWait(
                machine -> {
                    try (RaftCluster cluster = RaftCluster.simulated(1, 1)) {
                        cluster.open("sum", machine::join);
                    }
                });
        assertThat(reportingCheck(true, () -> {})).isEqualTo(1 + MAX_WAITING_CHECKS);
    }
}
