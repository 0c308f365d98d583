package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.MemoryUse;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Blocked callbacks and subscribers retain a bounded amount of memory. */
@Timeout(120)
class SlowReceiverMemoryTest {
    private static final int BUDGET_BYTES = 1 << 20;
    private static final int ROUND = 50;

    private final ThreeHosts cluster =
            new ThreeHosts(
                            RaftOptions.defaults()
                                    .with()
                                    .electionTimeout(Duration.ofMinutes(2))
                                    .heartbeatInterval(Duration.ofMillis(50))
                                    .proposalTimeout(Duration.ofMinutes(10))
                                    .build())
                    .memoryBytes(BUDGET_BYTES);
    private final ExecutorService executor = Executors.newSingleThreadExecutor();
    private final Hang hang = new Hang();

    @AfterEach
    void stop() throws IOException {
        hang.end();
        cluster.close();
        executor.shutdown();
    }

    @Test
    void blockedCallbackExecutorRefusesCallsWithSmallResults() throws Exception {
        RaftHost host = cluster.calledBackBy(executor).startAlone("n1");
        RaftGroup group = host.open("sum", new SumMachine());
        get(group.awaitReady());
        executor.execute(hang::here);

        assertRefusedUntilUnblocked(host, group);
    }

    @Test
    void blockedCompletionLoopRefusesForwardedCalls() throws Exception {
        cluster.startAll(SumMachine::new);
        String follower = cluster.follower();
        RaftGroup group = cluster.on(follower);
        get(group.awaitReady());
        Thread caller = Thread.currentThread();
        CompletableFuture<Void> blocking;
        do { // the stage runs on the caller if the result is already there
            blocking =
                    group.propose(Payload.of(1))
                            .thenRun(
                                    () -> {
                                        if (Thread.currentThread() != caller) {
                                            hang.here();
                                        }
                                    });
        } while (blocking.isDone());
        hang.awaitBegun();

        assertRefusedUntilUnblocked(cluster.host(follower), group);
    }

    private void assertRefusedUntilUnblocked(RaftHost host, RaftGroup group) throws Exception {
        List<CompletableFuture<Payload>> accepted = new ArrayList<>();
        Throwable refusal = null;
        while (refusal == null && accepted.size() < 3000) {
            CompletableFuture<Payload> call = group.propose(Payload.of(1));
            if (call.isDone()) {
                refusal = get(call.handle((result, failure) -> failure));
            } else if (accepted.add(call) && accepted.size() % ROUND == 0) {
                await().pollInterval(Duration.ofMillis(1))
                        .until(() -> host.memory().usedBytes(MemoryUse.REQUESTS) == 0);
            }
        }
        assertThat(refusal).isInstanceOf(Overloaded.class).hasMessageContaining("blocked callback");

        hang.end();
        for (CompletableFuture<Payload> call : accepted) {
            get(call);
        }
        get(group.propose(Payload.of(1)));
        await().until(() -> host.memory().usedBytes(MemoryUse.RESULTS) == 0);
    }

    @Test
    void collectedPageIsRequestedAgainWithoutAGapOrRepeat() throws Exception {
        SumMachine publisher =
                new SumMachine() {
                    @Override
                    public Payload apply(Command command, EventSink events) {
                        events.publish("topic", command.payload());
                        return apply(command);
                    }
                };
        RaftGroup group = cluster.startAlone("n1").open("sum", publisher);
        for (int i = 1; i <= 3; i++) {
            get(group.propose(Payload.of(i)));
        }
        get(group.awaitReady());
        BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
        List<PagedSubscription.Delivery> taken = new ArrayList<>();
        List<Long> seen = new ArrayList<>();
        try (Subscription subscription =
                PagedSubscription.start(
                        group,
                        "topic",
                        0,
                        tasks::add,
                        batch -> {
                            seen.add(batch.events().get(0).data().asLong());
                            taken.forEach(delivery -> delivery.page().clear());
                        })) {
            PagedSubscription.Delivery first = (PagedSubscription.Delivery) tasks.take();
            first.page().clear();
            first.run();
            assertThat(seen).isEmpty();
            for (int i = 1; i <= 3; i++) {
                PagedSubscription.Delivery next = (PagedSubscription.Delivery) tasks.take();
                taken.add(next);
                next.run();
                assertThat(seen).hasSize(i);
                assertThat(subscription.ended()).isNotDone();
            }
        }
        assertThat(seen).containsExactly(1L, 2L, 3L);
    }
}
