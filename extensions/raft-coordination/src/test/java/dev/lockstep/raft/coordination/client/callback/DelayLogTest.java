package dev.lockstep.raft.coordination.client.callback;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.coordination.Warnings;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class DelayLogTest {
    private final Warnings warnings = new Warnings(Callbacks.class);
    private final CallbackSource watch = CallbackSource.listener("a watch");
    private DelayLog log = new DelayLog(OverlapPolicy.byDefault());

    @AfterEach
    void close() {
        warnings.close();
    }

    private boolean warns(int waitedSeconds, int nowSeconds) {
        warnings.lines.clear();
        log.waited(watch, SECONDS.toNanos(waitedSeconds));
        log.report(SECONDS.toNanos(nowSeconds));
        return !warnings.lines.isEmpty();
    }

    @Test
    void longWaitsAreLoggedOnceAMinute() {
        assertThat(warns(5, 1)).isTrue();
        assertThat(warns(50, 60)).isFalse();
        assertThat(warns(0, 61)).isFalse();
        assertThat(warns(5, 61)).isTrue();
    }

    @Test
    void waitOfASecondIsLoggedOnce() {
        log.waited(watch, MILLISECONDS.toNanos(999));
        log.report(0);
        assertThat(warnings.lines).isEmpty();
        assertThat(warns(1, 0)).isTrue();
        assertThat(warns(4, 100)).isFalse();
        assertThat(warns(5, 100)).isTrue();
    }

    @Test
    @Tag("slow")
    void blockedListenerIsLoggedAndOthersKeepWaiting() {
        Callbacks callbacks = new CallbackThreads("test", OverlapPolicy.byDefault());
        CompletableFuture<Void> released = new CompletableFuture<>();
        try {
            callbacks.execute(watch, released::join);
            CompletableFuture<Void> call = CompletableFuture.runAsync(() -> {}, callbacks);
            await().atMost(Duration.ofMinutes(1)).until(() -> !warnings.lines.isEmpty());
            assertThat(warnings.lines)
                    .singleElement()
                    .asString()
                    .contains("has waited 1000 ms", "callbackOverlap");
            assertThat(call).isNotDone();
        } finally {
            released.complete(null);
            callbacks.close();
        }
    }

    @Test
    @Tag("slow")
    void quickListenerIsNotLogged() {
        Callbacks callbacks = new CallbackThreads("test", OverlapPolicy.byDefault());
        try {
            await().during(Duration.ofMillis(1_500))
                    .pollInterval(Duration.ofMillis(1))
                    .atMost(Duration.ofMinutes(1))
                    .until(
                            () -> {
                                callbacks.execute(watch, () -> {});
                                CompletableFuture.runAsync(() -> {}, callbacks).join();
                                return true;
                            });
            assertThat(warnings.lines).isEmpty();
        } finally {
            callbacks.close();
        }
    }

    @Test
    void chosenPolicyWarnsOnlyWhileAHoldTimeRuns() {
        log = new DelayLog(OverlapPolicy.never());
        log.countHolds(SECONDS.toNanos(4), 1);
        assertThat(warns(1, 0)).isFalse();
        assertThat(warns(2, 0)).isTrue();
        log.countHolds(SECONDS.toNanos(4), -1);
        assertThat(warns(50, 100)).isFalse();
    }

    @Test
    void waitForTheSameSourceDoesNotCount() {
        CallbackQueue queue = new CallbackQueue(1);
        queue.add(watch, () -> {}, 0);
        queue.add(watch, () -> {}, 0);
        queue.start(queue.peek());
        queue.tick(100);
        queue.finish(watch);
        queue.tick(7);
        assertThat(queue.waitedNanos(queue.peek())).isEqualTo(7);
    }

    @Test
    void waitsOfWatchesThatTakeShortTurnsAddUp() {
        Callbacks callbacks = new CallbackThreads("test", OverlapPolicy.byDefault());
        callbacks.countHolds(1, 1);
        AtomicBoolean done = new AtomicBoolean();
        try {
            takeTurns(callbacks, watch, done);
            takeTurns(callbacks, CallbackSource.listener("a watch"), done);
            await().atMost(Duration.ofMinutes(1)).until(() -> !warnings.lines.isEmpty());
            assertThat(warnings.lines.get(0)).contains("a watch has waited", "callbackOverlap");
        } finally {
            done.set(true);
            callbacks.close();
        }
    }

    private static void takeTurns(Callbacks callbacks, CallbackSource source, AtomicBoolean done) {
        if (!done.get()) {
            callbacks.execute(source, () -> takeTurns(callbacks, source, done));
        }
    }
}
