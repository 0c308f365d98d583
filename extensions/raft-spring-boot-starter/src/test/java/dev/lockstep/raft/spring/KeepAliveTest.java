package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.coordination.Coordination;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.event.EventListener;
import org.springframework.mock.env.MockEnvironment;

@Timeout(60)
@ExtendWith(OutputCaptureExtension.class)
class KeepAliveTest {
    private final MockEnvironment environment = new MockEnvironment();
    private final AtomicBoolean working = new AtomicBoolean();
    private final AtomicInteger polls = new AtomicInteger();
    private final CompletableFuture<Throwable> uncaught = new CompletableFuture<>();
    @TempDir Path directory;

    static final class LeadershipListener {
        @EventListener
        void on(LeadershipTakenEvent event) {}
    }

    static final class AnyListener {
        @EventListener
        void on(Object event) {}
    }

    private Optional<String> findWork() {
        polls.incrementAndGet();
        return working.get() ? Optional.of("a watch") : Optional.empty();
    }

    /** Runs a main method in a thread group of its own, and waits for its end. */
    private KeepAlive afterMain(Runnable rest) throws InterruptedException {
        KeepAlive keepAlive = new KeepAlive(environment, this::findWork, 1);
        var ready =
                new ApplicationReadyEvent(
                        new SpringApplication(), new String[0], null, Duration.ZERO);
        Thread main =
                new Thread(
                        new ThreadGroup("application"),
                        () -> {
                            keepAlive.onApplicationEvent(ready);
                            rest.run();
                        });
        main.setDaemon(false);
        main.setUncaughtExceptionHandler((thread, failure) -> uncaught.complete(failure));
        main.start();
        main.join();
        return keepAlive;
    }

    @Test
    void jvmIsHeldUntilWorkThatAnotherThreadStartsLaterEnds(CapturedOutput output)
            throws InterruptedException {
        CompletableFuture<Boolean> later = new CompletableFuture<>();
        try (KeepAlive keepAlive =
                afterMain(() -> new Thread(() -> working.set(later.join())).start())) {
            try (KeepAlive batchJob = afterMain(() -> {})) {
                await().until(() -> !batchJob.holdsJvm());
            } finally {
                polls.set(0);
                later.complete(true);
            }
            await().until(() -> polls.get() > 2);
            assertThat(keepAlive.holdsJvm()).isTrue();
            working.set(false);
            await().until(() -> !keepAlive.holdsJvm());
        }
        assertThat(output.getAll())
                .contains("spring.main.keep-alive=true")
                .containsOnlyOnce("has a watch. To exit, set spring.main.keep-alive=false");
    }

    @Test
    void failedMainEndsTheJvmDespiteWork() throws InterruptedException {
        working.set(true);
        try (KeepAlive keepAlive = afterMain(KeepAliveTest::fail)) {
            await().until(() -> !keepAlive.holdsJvm());
            assertThat(uncaught.join()).hasMessage("main failed");
        }
    }

    private static void fail() {
        throw new IllegalStateException("main failed");
    }

    @Test
    void explicitSettingDecides() throws InterruptedException {
        environment.setProperty("spring.main.keep-alive", "true");
        KeepAlive always = afterMain(KeepAliveTest::fail);
        try (always) {
            environment.setProperty("spring.main.keep-alive", "");
            try (KeepAlive batchJob = afterMain(() -> {})) {
                await().until(() -> !batchJob.holdsJvm());
            }
            assertThat(always.holdsJvm()).isTrue();
        }
        await().until(() -> !always.holdsJvm());

        working.set(true);
        environment.setProperty("spring.main.keep-alive", "false");
        try (KeepAlive never = afterMain(() -> {})) {
            assertThat(never.holdsJvm()).isFalse();
        }
    }

    @Test
    void candidateOfAnyCoordinationBeanIsStandingWork() {
        Applications.in(directory)
                .withBean(AnyListener.class)
                .run(
                        context -> {
                            var work = new StandingWork(context.getSourceApplicationContext());
                            Coordination first = context.getBean(Coordination.class);
                            try (Coordination second = Coordination.connect(first.group())) {
                                context.getBeanFactory().registerSingleton("second", second);
                                first.lock("held").lock();
                                assertThat(work.find()).isEmpty();
                                var candidate = second.election("e").join("me", permit -> {});
                                assertThat(work.find()).isPresent();
                                candidate.close();
                                await().until(() -> work.find().isEmpty());
                                var events = first.group().subscribeFromNow("x", batch -> {});
                                assertThat(work.find()).isPresent();
                                events.join().close();
                                await().until(() -> work.find().isEmpty());
                                try (Coordination noBean = Coordination.connect(first.group())) {
                                    noBean.election("e").join("me", permit -> {});
                                    assertThat(work.find()).isPresent();
                                }
                                await().until(() -> work.find().isEmpty());
                            }
                        });
    }

    @Test
    void portsAndLeadershipListenersAreStandingWork() {
        var node =
                Applications.in(directory)
                        .withPropertyValues("lockstep.coordination.enabled=false");
        Map.of(
                        "a client port",
                        node.withPropertyValues("lockstep.client-server.listen=127.0.0.1:0"),
                        "an admin port",
                        node.withPropertyValues("lockstep.admin.listen=127.0.0.1:0"),
                        "a listener for leadership events",
                        node.withBean(LeadershipListener.class))
                .forEach(
                        (expected, application) ->
                                application.run(
                                        context ->
                                                assertThat(
                                                                new StandingWork(
                                                                                context
                                                                                        .getSourceApplicationContext())
                                                                        .find())
                                                        .contains(expected)));
    }
}
