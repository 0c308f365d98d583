package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.event.ContextClosedEvent;

/** The event begins a shutdown in which the beans stay open, as they do while jobs finish. */
@Tag("slow")
class ShutdownWatchdogTest {
    @TempDir Path directory;

    private static Future<?> blocked(Callable<?> call) {
        FutureTask<?> task = new FutureTask<>(call);
        Thread thread = new Thread(task);
        thread.start();
        await().until(() -> thread.getState() == Thread.State.WAITING);
        return task;
    }

    private static void assertAborted(Future<?> call) {
        assertThat(call)
                .failsWithin(Duration.ofSeconds(30))
                .withThrowableOfType(ExecutionException.class)
                .havingCause()
                .isInstanceOf(NotDone.class)
                .withMessageContaining("aborted");
    }

    private static Void lock(FencedLock lock) {
        lock.lock();
        return null;
    }

    @Test
    void everyKindOfWaitEndsWithoutAQuorum() throws IOException {
        try (HeldPorts ports = new HeldPorts()) {
            String peers = ports.next("n1") + "," + ports.next("n2");
            ports.letHostsListen();
            Applications.in(directory)
                    .withPropertyValues(
                            "lockstep.cluster=c",
                            "lockstep.node=n1",
                            "lockstep.peers=" + peers,
                            "lockstep.proposal-timeout=5m")
                    .run(
                            context -> {
                                Coordination shared = context.getBean(Coordination.class);
                                Duration day = Duration.ofDays(1);
                                List<Future<?>> calls =
                                        List.of(
                                                blocked(() -> lock(shared.lock("a"))),
                                                blocked(
                                                        () ->
                                                                shared.semaphore("b", 1)
                                                                        .tryAcquire(1, day)),
                                                blocked(
                                                        () ->
                                                                shared.countDownLatch("c")
                                                                        .await(day)),
                                                blocked(
                                                        () ->
                                                                shared.rateLimiter("d", 1, 1, day)
                                                                        .tryAcquire(1, day)));
                                context.publishEvent(
                                        new ContextClosedEvent(
                                                context.getSourceApplicationContext()));
                                calls.forEach(ShutdownWatchdogTest::assertAborted);
                            });
        }
    }

    @Test
    void waitContinuesOnAHealthyCluster() {
        Applications.in(directory)
                .withPropertyValues("spring.lifecycle.timeout-per-shutdown-phase=100ms")
                .run(
                        context -> {
                            FencedLock lock = context.getBean(Coordination.class).lock("a");
                            lock(lock);
                            Future<?> waiter = blocked(() -> lock(lock));
                            context.publishEvent(
                                    new ContextClosedEvent(context.getSourceApplicationContext()));
                            await().during(Duration.ofSeconds(1)).until(() -> !waiter.isDone());
                            lock.unlock();
                            assertThat(waiter).succeedsWithin(Duration.ofSeconds(30));
                        });
    }

    @Test
    void abortedWaitLeavesTheQueueAndTheHolderKeepsItsLock() {
        Applications.in(directory)
                .run(
                        context -> {
                            Coordination shared = context.getBean(Coordination.class);
                            FencedLock lock = shared.lock("a");
                            lock(lock);
                            Future<?> waiter = blocked(() -> lock(lock));
                            assertThat(shared.abortWaits(Duration.ofDays(1))).isZero();
                            await().until(() -> shared.abortWaits(Duration.ZERO) == 1);
                            assertAborted(waiter);
                            assertThat(lock.isHeldByCurrentThread()).isTrue();
                            lock.unlock();
                            await().until(() -> !lock.isLocked());
                        });
    }
}
