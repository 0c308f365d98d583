package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.spi.StateMachine;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/** Waits on the host's threads: those that would deadlock fail, and the others succeed. */
@Timeout(60)
@Isolated
class BlockingCallbackTest {
    private static final Payload ONE = Payload.of(1);

    private final ThreeHosts three =
            new ThreeHosts(
                    RaftOptions.defaults().with().electionTimeout(Duration.ofSeconds(2)).build());
    private final LoggedLines log =
            new LoggedLines("dev.lockstep.raft.runtime.request.PendingCall");

    @AfterEach
    void close() throws Exception {
        three.close();
        log.close();
    }

    @Test
    void followerCallbackCannotWaitForCallsThatNeedItsThread() throws Exception {
        start();
        RaftGroup group = three.on(three.follower());
        RaftSession session = get(group.openSession());
        List<Callable<?>> waits =
                List.of(
                        () -> group.propose(ONE).join(),
                        () -> group.propose(ONE).thenApply(Payload::asLong).get(),
                        () -> session.propose(ONE).get(1, TimeUnit.DAYS),
                        () -> group.read(ONE).thenCompose(sum -> group.propose(ONE)).join(),
                        () -> group.openSession().join(),
                        () -> group.report().join(),
                        () -> group.stopped().join(),
                        () -> three.host(three.follower()).remove("unused").join());
        for (Callable<?> wait : waits) {
            assertRefused(inCallback(() -> group.propose(Payload.of(0)), wait));
        }
        await().until(() -> three.sumOn("n1") == 4);
        assertThat(log.warnings()).hasSize(waits.size());
    }

    @Test
    void applyThreadCannotWaitForItsOwnStateMachine() throws Exception {
        start();
        RaftGroup group = three.on(three.leader());
        List<Callable<?>> waits =
                List.of(
                        () -> group.propose(ONE).join(),
                        () -> group.read(ONE, ReadLevel.LOCAL).join(),
                        () -> group.awaitReady().join(),
                        () -> group.snapshot().join());
        for (Callable<?> wait : waits) {
            assertRefused(inCallback(() -> group.read(ONE), wait));
        }
        await().until(() -> three.sumOn("n1") == 1);
    }

    @Test
    void listenerAndStateMachineCannotWaitForTheirGroup() throws Exception {
        CompletableFuture<Object> inListener = new CompletableFuture<>();
        CompletableFuture<Object> inApply = new CompletableFuture<>();
        Callable<?> wait = () -> three.host("n1").group("sum").read(ONE).join();
        three.listenedToBy(
                node ->
                        new RaftListener() {
                            @Override
                            public void leadershipTaken(GroupId group, long term) {
                                run(wait, inListener);
                            }
                        });
        StateMachine machine =
                new SumMachine() {
                    @Override
                    public Payload apply(Command command) {
                        run(wait, inApply);
                        return super.apply(command);
                    }
                };
        assertThat(get(three.startAlone("n1").open("sum", machine).propose(ONE))).isEqualTo(ONE);
        assertRefused(inListener);
        assertRefused(inApply);
    }

    @Test
    void waitsThatNeedOtherThreadsSucceed() throws Exception {
        start();
        RaftGroup leader = three.on(three.leader());
        RaftGroup follower = three.on(three.follower());
        get(inCallback(leader::report, () -> leader.propose(ONE).join()));
        get(inCallback(follower::report, () -> leader.propose(ONE).join()));
        get(inCallback(follower::report, () -> follower.read(ONE).join()));
        get(inCallback(() -> follower.read(ONE), () -> follower.propose(ONE).join()));
        get(inCallback(() -> leader.read(ONE), () -> leader.report().join()));
        get(
                inCallback(
                        follower::report,
                        () ->
                                follower.report()
                                        .applyToEither(leader.report(), first -> first)
                                        .join()));
        CompletableFuture<Payload> done = follower.propose(ONE);
        assertThat(get(done).asLong()).isEqualTo(4);
        assertThat(
                        get(
                                inCallback(
                                        follower::report,
                                        () -> done.thenApplyAsync(Payload::asLong).join())))
                .isEqualTo(4L);
    }

    @Test
    void callbackCanWaitForAnotherGroupOnTheSameApplyThread() throws Exception {
        RaftHost host = three.startAlone("n1");
        RaftGroup first = host.open("first", new SumMachine());
        RaftGroup second = host.open("second", new SumMachine());
        assertThat(get(inCallback(() -> first.read(ONE), () -> second.propose(ONE).join())))
                .isEqualTo(ONE);
    }

    @Test
    void callbackCanWaitOnASingleThreadExecutor() throws Exception {
        ExecutorService executor = Executors.newSingleThreadExecutor();
        try {
            three.calledBackBy(executor);
            start();
            RaftGroup group = three.on(three.follower());
            assertThat(get(inCallback(group::report, () -> group.propose(ONE).join())))
                    .isEqualTo(ONE);
            three.close();
        } finally {
            executor.shutdown();
        }
    }

    private void start() throws Exception {
        three.startAll(SumMachine::new);
        for (RaftGroup group : three.groups()) {
            get(group.awaitReady());
        }
    }

    private static void assertRefused(CompletableFuture<?> outcome) {
        assertThatThrownBy(() -> get(outcome))
                .rootCause()
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContainingAll("callbacks(...)", "may still take effect");
    }

    /**
     * Runs the action once in a callback. Repeats the trigger if it completes too early for that.
     */
    private static CompletableFuture<Object> inCallback(
            Supplier<CompletableFuture<?>> trigger, Callable<?> action) {
        Thread test = Thread.currentThread();
        CompletableFuture<Object> outcome = new CompletableFuture<>();
        AtomicBoolean again = new AtomicBoolean(true);
        while (again.getAndSet(false)) {
            CompletableFuture<?> unused =
                    trigger.get()
                            .thenRun(
                                    () -> {
                                        if (Thread.currentThread().equals(test)) {
                                            again.set(true);
                                        } else {
                                            run(action, outcome);
                                        }
                                    });
        }
        return outcome;
    }

    private static void run(Callable<?> action, CompletableFuture<Object> outcome) {
        try {
            outcome.complete(action.call());
        } catch (Exception e) {
            outcome.completeExceptionally(e);
        }
    }
}
