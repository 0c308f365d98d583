package dev.lockstep.raft.coordination;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Only the task that has locked may lock again, even where other tasks run on its thread. */
@Timeout(120)
class SharedThreadTest {
    private final RaftCluster cluster = RaftCluster.real(1);
    private final Coordination client = Coordination.open(cluster.host(cluster.nodes().get(0)));
    private final FencedLock lock = client.lock("stock");

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    @Test
    void laterCallbackMayUnlockButNotLockAgain() throws Exception {
        assertThat(inCallback(this::lockTwice)).isEqualTo(2);

        assertThat(this.<Boolean>inCallback(lock::tryLock)).isFalse();
        assertThat(this.<Boolean>inCallback(() -> lock.tryLock(1, MINUTES))).isFalse();
        assertThatThrownBy(() -> inCallback(this::lockTwice))
                .cause()
                .isInstanceOf(IllegalMonitorStateException.class)
                .hasMessageContaining("withLockAsync");

        assertThat(inCallback(this::unlockTwice)).isZero();
        assertThat(lock.isLocked()).isFalse();
    }

    @Test
    void refusedCallbackDoesNotTakeItselfForTheHolder() throws Exception {
        assertThat(inCallback(this::lockTwice)).isEqualTo(2);

        assertThat(this.<Boolean>inCallback(() -> lock.tryLock() || lock.isHeldByCurrentThread()))
                .isFalse();

        assertThat(inCallback(this::unlockTwice)).isZero();
    }

    @Test
    void stagesOfOneFutureDoNotShareTheLock() throws Exception {
        List<CompletableFuture<Boolean>> stages =
                inCallback(
                        () -> {
                            var shared =
                                    client.map("m").getAsync("k"); // completes after this callback
                            return List.of(
                                    shared.thenApply(value -> lock.tryLock()),
                                    shared.thenApply(value -> lock.tryLock()));
                        });

        assertThat(stages).map(CompletableFuture::join).containsExactlyInAnyOrder(true, false);
        assertThat(inCallback(this::unlock)).isZero();
    }

    private int unlock() {
        lock.unlock();
        return lock.getHoldCount();
    }

    @Test
    void nestedTaskOfAPoolDoesNotGetTheLock() throws Exception {
        ForkJoinPool pool = new ForkJoinPool(1);
        Callable<Boolean> nested = lock::tryLock;
        try {
            onWorkerOf(
                    pool,
                    () -> {
                        assertThat(lockTwice()).isEqualTo(2);
                        assertThat(ForkJoinTask.adapt(nested).invoke()).isFalse();
                        return unlockTwice();
                    });
        } finally {
            pool.shutdown();
        }
        assertThat(lock.isLocked()).isFalse();
    }

    /** The holder waits for a plain future, which runs the stages in its own queue. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void queuedStagesOfAnyPoolGetTheLockInTurn(boolean isShutDown) throws Exception {
        List<CompletableFuture<Integer>> stages = new ArrayList<>();
        // A second thread would steal the stages while the first waits for the lock.
        try (ForkJoinPool pool =
                new ForkJoinPool(
                        1,
                        ForkJoinPool.defaultForkJoinWorkerThreadFactory,
                        null,
                        true,
                        1,
                        1,
                        1,
                        _ -> true,
                        1,
                        MINUTES)) {
            onWorkerOf(
                    pool,
                    () -> {
                        if (isShutDown) {
                            pool.shutdown();
                        }
                        for (int i = 0; i < 5; i++) {
                            stages.add(CompletableFuture.supplyAsync(this::waitUnderLock, pool));
                        }
                        return null;
                    });
        }
        assertThat(stages).hasSize(5).map(stage -> stage.getNow(null)).containsOnly(0);
    }

    private int waitUnderLock() {
        lockTwice();
        try {
            new CompletableFuture<>().completeOnTimeout(null, 20, MILLISECONDS).get();
        } catch (InterruptedException | ExecutionException e) {
            throw new AssertionError(e);
        }
        return unlockTwice();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void otherQueuedTasksKeepTheirOrder(boolean isFifo) throws Exception {
        List<Integer> ran = new ArrayList<>();
        try (ForkJoinPool pool =
                new ForkJoinPool(
                        1, ForkJoinPool.defaultForkJoinWorkerThreadFactory, null, isFifo)) {
            onWorkerOf(
                    pool,
                    () -> {
                        for (int number : List.of(1, 2, 3)) {
                            var _ = ForkJoinTask.adapt(() -> ran.add(number)).fork();
                        }
                        RunningTask.shareQueue();
                        return null;
                    });
        }
        assertThat(ran).isEqualTo(isFifo ? List.of(1, 2, 3) : List.of(3, 2, 1));
    }

    @SuppressWarnings("LockNotBeforeTry") // another task unlocks
    private int lockTwice() {
        lock.lock();
        lock.lock();
        return lock.getHoldCount();
    }

    private int unlockTwice() {
        lock.unlock();
        lock.unlock();
        return lock.getHoldCount();
    }

    private static <T> T onWorkerOf(ForkJoinPool pool, Callable<T> work) throws Exception {
        FutureTask<T> task = new FutureTask<>(work);
        pool.execute(task);
        return task.get();
    }

    /** Runs work as the first report of an observer, and so as a callback of its own. */
    private <T> T inCallback(Callable<T> work) throws Exception {
        FutureTask<T> task = new FutureTask<>(work);
        var subscription = client.map("empty").observe("", all -> task.run());
        try (subscription) {
            return task.get();
        }
    }
}
