package dev.lockstep.raft.coordination.client.callback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

@Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CallbackThreadsTest {
    private final Callbacks callbacks =
            new CallbackThreads(
                    "test", OverlapPolicy.whenBlocked(), 2, 100_000_000, Long.MAX_VALUE);
    private final CompletableFuture<Void> released = new CompletableFuture<>();

    @AfterEach
    void release() {
        released.complete(null);
        callbacks.close();
    }

    private CompletableFuture<Void> run(CallbackSource source, Runnable task) {
        return CompletableFuture.runAsync(task, each -> callbacks.execute(source, each));
    }

    @Test
    void blockedSourceKeepsItsOrderWhileOthersRun() {
        CallbackSource source = CallbackSource.listener("a");
        List<Integer> seen = new CopyOnWriteArrayList<>();
        callbacks.execute(source, released::join);
        callbacks.execute(source, () -> seen.add(1));
        CompletableFuture<Void> last = run(source, () -> seen.add(2));
        run(CallbackSource.listener("b"), () -> seen.add(0)).join();
        released.complete(null);
        last.join();
        assertThat(seen).containsExactly(0, 1, 2);
    }

    @Test
    void listenersAtTheirLimitStopNeitherFuturesNorLeaders() {
        for (int i = 0; i < 2; i++) {
            callbacks.execute(CallbackSource.listener("a"), released::join);
            callbacks.execute(CallbackSource.leadership("e", () -> true), released::join);
        }
        CompletableFuture<Void> excess = run(CallbackSource.listener("b"), () -> {});
        run(CallbackSource.leadership("f", () -> true), () -> {}).join();
        run(CallbackSource.future(), () -> {}).join();
        assertThat(excess).isNotDone();
        released.complete(null);
        excess.join();
    }

    @Test
    void waitOnTheLastThreadForFuturesIsRefused() {
        CompletableFuture<Void> awaited = new CallbackFuture<>(callbacks);
        CompletableFuture<Void> first = run(CallbackSource.future(), awaited::join);
        assertThatThrownBy(run(CallbackSource.future(), awaited::join)::join)
                .hasMessageContaining("deadlock");
        callbacks.execute(() -> awaited.complete(null));
        first.join();
    }

    @Test
    void waitWithATimeoutIsNotRefused() {
        CallbackSource source = CallbackSource.listener("a");
        CompletableFuture<Void> awaited = new CallbackFuture<>(callbacks, source, false);
        assertThatThrownBy(
                        run(source, () -> awaited.orTimeout(50, TimeUnit.MILLISECONDS).join())
                                ::join)
                .hasCauseInstanceOf(TimeoutException.class);
    }

    @Test
    void onlyTheCallbackThatHangsIsWarnedOfWithItsStack() throws Exception {
        BlockingQueue<String> warnings = new LinkedBlockingQueue<>();
        AppenderBase<ILoggingEvent> appender =
                new AppenderBase<>() {
                    @Override
                    protected void append(ILoggingEvent event) {
                        if (event.getFormattedMessage().contains("logged-")) {
                            warnings.add(event.getFormattedMessage());
                        }
                    }
                };
        Logger logger = (Logger) LoggerFactory.getLogger(Callbacks.class);
        logger.setLevel(Level.WARN);
        appender.start();
        logger.addAppender(appender);
        try {
            AtomicBoolean leads = new AtomicBoolean(true);
            callbacks.execute(
                    CallbackSource.leadership("logged-leader", leads::get), released::join);
            callbacks.execute(CallbackSource.listener("logged-watch"), released::join);
            assertThat(warnings.take()).contains("logged-watch", "CompletableFuture.join");
            leads.set(false);
            assertThat(warnings.take()).contains("logged-leader", "leadership has ended");
        } finally {
            logger.detachAppender(appender);
            logger.setLevel(null);
        }
    }

    @Test
    void callbackRunsAfterALackOfThreadsWithoutAnotherTask() throws Exception {
        var retries = new ArrayDeque<Runnable>();
        AtomicBoolean atLimit = new AtomicBoolean(true);
        Callbacks starved =
                new CallbackThreads("starved", OverlapPolicy.byDefault())
                        .retrying(
                                retries::add,
                                thread -> {
                                    if (atLimit.get()) {
                                        throw new OutOfMemoryError(
                                                "unable to create native thread");
                                    }
                                    thread.start();
                                });
        CompletableFuture<Boolean> ran = new CompletableFuture<>();
        starved.execute(() -> ran.complete(true));
        retries.remove().run();
        assertThat(ran).isNotDone();

        atLimit.set(false);
        retries.remove().run();

        assertThat(ran.get(1, TimeUnit.MINUTES)).isTrue();
        assertThat(retries).isEmpty();
        starved.close();
    }
}
