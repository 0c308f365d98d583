package dev.lockstep.raft.testkit.cluster;

import static dev.lockstep.raft.testkit.cluster.BlockedWaitDetector.MAX_WAITING_CHECKS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Each case runs a user's test on a thread of its own, and performs the watchdog's checks. */
@Timeout(60)
class CallbackWaitTest {
    private final ExecutorService worker = Executors.newSingleThreadExecutor();
    private final CompletableFuture<TestThread> cluster = new CompletableFuture<>();
    private Thread user = Thread.currentThread();
    private volatile boolean ready;

    @AfterEach
    void close() throws InterruptedException {
        user.interrupt();
        user.join();
        worker.close();
        cluster.join().close();
    }

    private Future<?> start(Callable<?> body) {
        FutureTask<?> test =
                new FutureTask<>(
                        () -> {
                            cluster.complete(
                                    new TestThread(
                                            new VirtualTime(1), () -> {}, Duration.ofDays(1)));
                            return body.call();
                        });
        user = Thread.ofPlatform().daemon().start(test);
        return test;
    }

    private CompletableFuture<Object> call() {
        TestThread thread = cluster.join();
        thread.enter();
        try {
            return thread.waitable(NodeId.of("n1"), true, new CompletableFuture<>(), any -> any);
        } finally {
            thread.leave();
        }
    }

    private void awaitState(Thread.State state) {
        await().pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofMinutes(1))
                .until(() -> ready && user.getState() == state);
    }

    private void check(int times) {
        for (int check = 0; check < times; check++) {
            cluster.join().checkBlocked();
        }
    }

    private void assertLeftAlone() {
        check(3 * MAX_WAITING_CHECKS);
        assertThat(cluster.join().wasBlocked()).isFalse();
        assertThat(cluster.join().waitAdvice()).isEmpty();
    }

    private boolean block(CountDownLatch latch) throws InterruptedException {
        ready = true;
        latch.await();
        return true;
    }

    @Test
    void callbackGetsTheRemedyAtTheLimit() throws Exception {
        var outcomes = new LinkedBlockingQueue<Throwable>();
        Future<?> test =
                start(
                        () -> {
                            var unused = call().handle((value, failure) -> outcomes.add(failure));
                            ready = true;
                            return outcomes.take();
                        });
        awaitState(Thread.State.WAITING);
        check(MAX_WAITING_CHECKS);
        assertThat(cluster.join().wasBlocked()).isFalse();
        assertThat(cluster.join().waitAdvice()).contains("RaftCluster.join");

        check(1);
        assertThat(test.get()).asString().contains("await()", "RaftCluster.join");
    }

    @Test
    void waitThatIgnoresFailuresIsInterrupted() {
        Future<?> test =
                start(
                        () -> {
                            CountDownLatch done = new CountDownLatch(1);
                            var unused = call().thenRun(done::countDown);
                            return block(done);
                        });
        awaitState(Thread.State.WAITING);
        check(MAX_WAITING_CHECKS + 2);

        assertThat(cluster.join().wasInterrupted()).isTrue();
        assertThat(test)
                .failsWithin(Duration.ofMinutes(1))
                .withThrowableThat()
                .withCauseInstanceOf(InterruptedException.class);
    }

    @Test
    void waitForACallOfAThreadThatHasEndedIsReported() {
        var unused =
                start(
                        () -> {
                            Thread.ofPlatform().start(() -> call().isDone()).join();
                            return block(new CountDownLatch(1));
                        });
        awaitState(Thread.State.WAITING);
        check(MAX_WAITING_CHECKS + 1);
        assertThat(cluster.join().wasBlocked()).isTrue();
    }

    @Test
    void waitWithoutPendingCallsIsLeftAlone() {
        var unused =
                start(
                        () -> {
                            cluster.join().passUntil(() -> true, 0);
                            return block(new CountDownLatch(1));
                        });
        awaitState(Thread.State.WAITING);
        assertLeftAlone();
    }

    @Test
    void sleepingTestIsLeftAlone() {
        var unused =
                start(
                        () -> {
                            var unusedCallback = call().thenRun(() -> {});
                            ready = true;
                            Thread.sleep(Duration.ofDays(1));
                            return true;
                        });
        awaitState(Thread.State.TIMED_WAITING);
        assertLeftAlone();
    }

    /** A thread at a breakpoint has the same state. */
    @Test
    void busyTestWithAnIdleWorkerIsLeftAlone() {
        var unused =
                start(
                        () -> {
                            worker.submit(() -> call().isDone()).get();
                            ready = true;
                            while (!Thread.interrupted()) {
                                Thread.onSpinWait();
                            }
                            return true;
                        });
        awaitState(Thread.State.RUNNABLE);
        assertLeftAlone();
    }

    @Test
    void seriesOfWaitsForRealWorkIsLeftAlone() {
        var waits = new LinkedBlockingQueue<CountDownLatch>();
        var unused =
                start(
                        () -> {
                            var unusedCallback = call().thenRun(() -> {});
                            while (true) {
                                CountDownLatch work = new CountDownLatch(1);
                                waits.add(work);
                                block(work);
                            }
                        });
        for (int wait = 0; wait < 2 * MAX_WAITING_CHECKS; wait++) {
            await().pollInterval(Duration.ofMillis(1))
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> !waits.isEmpty() && LockSupport.getBlocker(user) != null);
            check(2);
            waits.remove().countDown();
        }
        assertThat(cluster.join().wasBlocked()).isFalse();
    }

    @Test
    void testThatDrivesTheClusterItselfIsLeftAlone() {
        CountDownLatch never = new CountDownLatch(1);
        CallbackWaitDetector[] detector = new CallbackWaitDetector[1];
        var unused =
                start(
                        () -> {
                            detector[0] = new CallbackWaitDetector();
                            return block(never);
                        });
        awaitState(Thread.State.WAITING);
        assertThat(detector[0].check(user, 1, true)).isZero();
        assertThat(detector[0].check(user, 1, true)).isOne();
        assertThat(detector[0].check(user, 2, true)).isZero();
    }
}
