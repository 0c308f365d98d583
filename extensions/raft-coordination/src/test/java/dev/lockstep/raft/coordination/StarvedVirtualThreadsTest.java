package dev.lockstep.raft.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.SeparateJvm;
import dev.lockstep.raft.coordination.MemberAndClient.Side;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.node.RenewingSession;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Occupies every carrier while virtual threads are in the middle of their calls. One that is then
 * queued for a lock stays there, and would stop every thread that queues behind it.
 */
@Tag("slow")
class StarvedVirtualThreadsTest {
    private static final int CARRIERS = 4;
    private static final int ROUNDS = 10;
    private static final int VIRTUAL_CALLERS = 400;
    private static final int PLATFORM_CALLERS = 16;

    @TempDir private Path directory;

    @Test
    void hostAndClientServeWhileNoVirtualThreadIsScheduled() throws Exception {
        SeparateJvm.run(
                directory,
                List.of(
                        "-XX:TieredStopAtLevel=1",
                        "-Djdk.virtualThreadScheduler.parallelism=" + CARRIERS),
                StarvedVirtualThreadsTest.class);
    }

    /** The objects that all callers of one side share. */
    private record Shared(
            Side side,
            Permit held,
            RaftSession session,
            RenewingSession<Payload, Payload> renewing) {
        /** Makes many calls without waiting, so that the threads often meet at the same locks. */
        void call(String name) {
            List<CompletableFuture<?>> calls = new ArrayList<>();
            calls.add(
                    side.coordination()
                            .lock(name)
                            .acquireAsync()
                            .thenCompose(Permit::releaseAsync));
            calls.add(session.propose(Payload.of(1L)));
            calls.add(renewing.propose(Payload.of(1L)));
            for (int i = 0; i < 4; i++) {
                assertThat(held.isHeld()).isTrue();
                calls.add(side.register().propose(Payload.of(1L)));
                calls.add(side.coordination().map("map").getAsync(name));
            }
            for (CompletableFuture<?> call : calls) {
                call.handle((value, refusal) -> true).join();
            }
        }
    }

    public static void main(String[] arguments) {
        try {
            MemberAndClient hosts = new MemberAndClient();
            for (Side side : hosts.sides) {
                Shared shared =
                        new Shared(
                                side,
                                side.coordination().lock(side.name()).acquireAsync().join(),
                                side.register().openSession().join(),
                                side.register().renewingSession());
                shared.call("loads the classes");
                for (int round = 0; round < ROUNDS; round++) {
                    starve(shared);
                }
            }
            hosts.close();
        } catch (Exception | AssertionError e) {
            e.printStackTrace();
            Runtime.getRuntime().halt(1); // closing would hang too
        }
    }

    private static void starve(Shared shared) throws Exception {
        ExecutorService virtual = Executors.newVirtualThreadPerTaskExecutor();
        ExecutorService platform = Executors.newFixedThreadPool(PLATFORM_CALLERS);
        AtomicBoolean starving = new AtomicBoolean(true);
        CountDownLatch occupied = new CountDownLatch(CARRIERS);
        List<Future<?>> starved = new ArrayList<>();
        List<Future<?>> served = new ArrayList<>();
        // One task starts the others, so that they are in the scheduler's queue all at once.
        virtual.submit(
                        () -> {
                            for (int i = 0; i < VIRTUAL_CALLERS; i++) {
                                String name = "virtual" + i;
                                starved.add(virtual.submit(() -> shared.call(name)));
                            }
                            for (int i = 0; i < CARRIERS; i++) {
                                virtual.execute(() -> occupy(occupied, starving));
                            }
                        })
                .get();
        occupied.await();
        for (int i = 0; i < 4 * PLATFORM_CALLERS; i++) {
            String name = "platform" + i;
            served.add(platform.submit(() -> shared.call(name)));
        }
        for (Future<?> call : served) {
            call.get(45, TimeUnit.SECONDS);
        }
        starving.set(false);
        for (Future<?> call : starved) {
            call.get(45, TimeUnit.SECONDS);
        }
        platform.shutdown();
    }

    private static void occupy(CountDownLatch occupied, AtomicBoolean starving) {
        occupied.countDown();
        while (starving.get()) {
            Thread.onSpinWait();
        }
    }
}
