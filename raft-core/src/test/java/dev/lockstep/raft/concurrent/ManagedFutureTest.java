package dev.lockstep.raft.concurrent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ManagedFutureTest {
    private final ForkJoinPool pool = new ForkJoinPool(1);
    private final CompletableFuture<String> future = new ManagedFuture<>();

    @AfterEach
    void close() {
        pool.shutdownNow();
    }

    private void inPool(Runnable task) {
        CompletableFuture.runAsync(task, pool).join();
    }

    @Test
    void poolReplacesAThreadThatWaits() {
        inPool(
                () -> {
                    pool.execute(() -> future.complete("done"));
                    assertThat(future.join()).isEqualTo("done");
                });
    }

    @Test
    void poolThatCannotGrowStillRunsTheTaskThatAllWaitFor() {
        runInFullPool();
    }

    @Test
    void waitsThatEndInAnotherPoolDoNotStallAFullOne() {
        pool.execute(
                () -> {
                    while (!future.isDone()) {
                        SpareThreads.waitEnded(pool);
                    }
                });
        runInFullPool();
    }

    private void runInFullPool() {
        ForkJoinPool full =
                new ForkJoinPool(
                        1,
                        ForkJoinPool.defaultForkJoinWorkerThreadFactory,
                        null,
                        true,
                        1,
                        1,
                        1,
                        null,
                        1,
                        TimeUnit.MINUTES);
        List<CompletableFuture<String>> waits =
                Stream.generate(() -> CompletableFuture.supplyAsync(future::join, full))
                        .limit(5)
                        .toList();
        full.execute(() -> future.complete("done"));
        assertThat(waits).map(CompletableFuture::join).containsOnly("done");
        full.shutdown();
    }

    @Test
    void waitsThatEndEarlyLeaveNothingBehind() {
        inPool(
                () -> {
                    assertThatThrownBy(() -> future.get(1, TimeUnit.MILLISECONDS))
                            .isInstanceOf(TimeoutException.class);
                    Thread.currentThread().interrupt();
                    assertThatThrownBy(future::get).isInstanceOf(InterruptedException.class);
                });
        assertThat(future.getNumberOfDependents()).isZero();
    }

    @Test
    void joinOutlastsTheShutdownOfItsPoolAndKeepsTheInterrupt() {
        CompletableFuture<Thread> waiter = new CompletableFuture<>();
        CompletableFuture<String> outcome = new CompletableFuture<>();
        pool.execute(
                () -> {
                    waiter.complete(Thread.currentThread());
                    outcome.complete(future.join() + " " + Thread.interrupted());
                });
        Thread thread = waiter.join();
        pool.shutdownNow();
        await().until(() -> thread.getState() == Thread.State.TIMED_WAITING);
        future.complete("done");
        assertThat(outcome.join()).isEqualTo("done true");
    }

    @Test
    void copyOfAPlainFutureHasItsOutcome() {
        inPool(
                () -> {
                    CompletableFuture<String> plain = new CompletableFuture<>();
                    CompletableFuture<String> copy = ManagedFuture.of(plain);
                    assertThat(copy.thenApply(String::length)).isInstanceOf(ManagedFuture.class);
                    plain.cancel(false);
                    assertThatThrownBy(copy::join).isInstanceOf(CancellationException.class);
                });
    }
}
