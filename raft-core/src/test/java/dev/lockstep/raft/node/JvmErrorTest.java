package dev.lockstep.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.runtime.loop.Threads;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.RaftListener;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/** A JVM error stops the host with its true cause, ends every future, and loses no write. */
@Timeout(60)
@Isolated // Awaitility reports any uncaught exception to the tests that are waiting
class JvmErrorTest {
    private static final Payload ONE = Payload.of(1);

    private final MemoryStorage storage = new MemoryStorage();
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> leadershipTaken = new CompletableFuture<>();
    private final AtomicInteger readsUntilError = new AtomicInteger();
    private volatile String failingThread = "";
    private volatile Error error = new OutOfMemoryError("Java heap space");

    /** Most steps of a host read the clock, so it can inject an error into the middle of them. */
    private final Clock clock =
            new Clock() {
                @Override
                public long nanoTime() {
                    if (Thread.currentThread().getName().startsWith(failingThread)
                            && readsUntilError.decrementAndGet() == 0) {
                        throw error;
                    }
                    return System.nanoTime();
                }

                @Override
                public long wallMillis() {
                    return System.currentTimeMillis();
                }
            };

    @Test
    @Tag("slow")
    void errorAtAnyStepOfAnyThreadStopsTheHost() throws Exception {
        List<Error> errors =
                List.of(
                        new OutOfMemoryError("direct"),
                        new StackOverflowError(),
                        new NoClassDefFoundError("Gone"));
        for (String thread : List.of("core", "apply", "log", "read", "end")) {
            for (int step = 1; step <= (thread.equals("core") ? 24 : 3); step++) {
                JvmErrorTest run = new JvmErrorTest();
                run.error = errors.get(step % errors.size());
                run.failUnderLoad("lockstep-" + thread, step);
            }
        }
    }

    @Test
    void errorOnTheCoreLoopStopsTheHost() throws Exception {
        failUnderLoad("lockstep-core", 5);
    }

    private void failUnderLoad(String thread, int step) throws Exception {
        int acknowledged = 0;
        int unknown = 0;
        try (RaftHost host = builder().stallTimeout(Duration.ofMillis(50)).start()) {
            RaftGroup group = ready(host, new SumMachine());
            CompletableFuture<Void> stopped = group.stopped();
            failingThread = thread;
            readsUntilError.set(step);
            while (!stopped.isDone()) {
                CompletableFuture<Payload> read = group.read(Payload.EMPTY);
                for (var write : List.of(group.propose(ONE), group.propose(ONE))) {
                    Throwable failure = failureOf(write);
                    acknowledged += failure == null ? 1 : 0;
                    unknown += failure instanceof OutcomeUnknown ? 1 : 0;
                }
                assertThat(failureOf(read) instanceof OutcomeUnknown).isFalse();
            }
            assertStopped(host, group);
        }
        assertThat(storage.isOpen).isFalse();
        try (RaftHost host = builder().start()) {
            assertThat(get(ready(host, new SumMachine()).read(Payload.EMPTY)).asLong())
                    .isBetween((long) acknowledged, (long) acknowledged + unknown);
        }
    }

    @Test
    void errorHalfwayThroughACallStopsTheHostAndReachesTheCaller() throws Exception {
        error = new StackOverflowError();
        try (RaftHost host = builder().start()) {
            RaftGroup group = ready(host, new SumMachine());
            failingThread = Thread.currentThread().getName();
            readsUntilError.set(1);

            assertThatThrownBy(() -> group.propose(ONE)).isSameAs(error);
            assertStopped(host, group);
        }
    }

    @Test
    void recursiveRetryOfARejectedCallDoesNotStopTheHost() throws Exception {
        try (RaftHost host = builder().start()) {
            RaftGroup group = ready(host, new SumMachine());

            assertThat(failureOf(retry(group, Payload.wrap(new byte[16 << 20]))))
                    .hasCauseInstanceOf(StackOverflowError.class);
            assertThat(get(group.propose(ONE))).isEqualTo(ONE);
        }
    }

    @Test
    @Tag("slow")
    void overflowOfTheCallersOwnStackDoesNotStopTheHost() throws Exception {
        try (RaftHost host = builder().start()) {
            RaftGroup group = ready(host, new SumMachine());
            RaftSession session = get(group.openSession());
            List<Runnable> calls =
                    List.of(
                            () -> failureIgnored(group.read(Payload.EMPTY)),
                            () -> failureIgnored(group.propose(ONE)),
                            () -> failureIgnored(session.propose(ONE)),
                            () -> failureIgnored(group.report()),
                            () -> failureIgnored(group.snapshot()),
                            () -> failureIgnored(host.balanceLeaders()),
                            () -> host.advertise("key", "value"),
                            () -> host.open("other", new SumMachine()),
                            () -> host.group("other").close());
            for (Runnable call : calls) {
                Thread caller = new Thread(null, () -> atEveryDepth(call), "caller", 192 << 10);
                caller.start();
                caller.join();
                assertThat(failureOf(group.propose(ONE))).isNull();
            }
            assertThat(host.health().isLive()).isTrue();
        }
    }

    /** Exhausts the stack, then tries the call with one frame more to spare until it returns. */
    @SuppressWarnings("InfiniteRecursion")
    private static void atEveryDepth(Runnable call) {
        try {
            atEveryDepth(call);
        } catch (StackOverflowError e) {
            call.run();
        }
    }

    private static void failureIgnored(CompletableFuture<?> unused) {}

    private static CompletableFuture<Payload> retry(RaftGroup group, Payload command) {
        return group.propose(command).exceptionallyCompose(cause -> retry(group, command));
    }

    @Test
    void lackOfMemoryInTheLogIsNotBlamedOnTheDisk() throws Exception {
        try (RaftHost host = builder().start()) {
            RaftGroup group = ready(host, new SumMachine());
            RaftSession session = get(group.openSession());
            get(leadershipTaken); // only an announced leadership is reported as lost
            storage.failNextSync = new IOException(error);

            assertThat(failureOf(group.openSession()))
                    .isInstanceOf(OutcomeUnknown.class)
                    .hasCause(error);
            assertStopped(host, group);
            assertThat(failureOf(session.propose(ONE))).isInstanceOf(NotDone.class);
        }
        assertThat(events).containsExactly("leadership lost", "JVM_ERROR");
    }

    @Test
    void lackOfMemoryInApplyIsNotBlamedOnTheStateMachine() throws Exception {
        try (RaftHost host = builder().start()) {
            RaftGroup group = ready(host, throwingMachine());

            assertThat(failureOf(group.propose(ONE)))
                    .isInstanceOf(OutcomeUnknown.class)
                    .hasCause(error);
            assertStopped(host, group);
        }
    }

    @Test
    void stackOverflowInAStateMachineStopsOnlyItsGroup() throws Exception {
        error = new StackOverflowError();
        try (RaftHost host = builder().start()) {
            assertThat(failureOf(ready(host, throwingMachine()).propose(ONE)))
                    .isInstanceOf(OutcomeUnknown.class);

            assertThat(get(host.open("other", new SumMachine()).propose(ONE))).isEqualTo(ONE);
        }
    }

    @Test
    void callbackOfAnAbortedCallMayWaitForAnotherAndCloseTheHost() throws Exception {
        try (RaftHost host = builder().start()) {
            RaftGroup group = ready(host, throwingMachine());
            CompletableFuture<Void> first = group.stopped();
            CompletableFuture<?> second = group.awaitVoter(NodeId.of("absent"));
            CompletableFuture<Throwable> seen =
                    first.handle(
                            (done, cause) -> {
                                try (host) {
                                    return failureOf(second);
                                } catch (Exception e) {
                                    return e;
                                }
                            });
            CompletableFuture<Payload> unused = group.propose(ONE);

            assertThat(get(seen)).isInstanceOf(NotDone.class).hasCause(error);
        }
    }

    @Test
    void hostClosesWhenNoThreadCanBeStarted() throws Exception {
        Threads threads = new Threads(NodeId.of("n1"));
        RaftHost host =
                builder()
                        .workers(
                                name -> {
                                    if (name.equals("close")) {
                                        throw new OutOfMemoryError(
                                                "unable to create native thread");
                                    }
                                    return threads.loop(name);
                                })
                        .start();
        CompletableFuture<Void> stopped = ready(host, new SumMachine()).stopped();

        host.close();

        assertThat(storage.isOpen).isFalse();
        assertThat(failureOf(stopped)).hasMessageContaining("native thread");
    }

    @Test
    void errorDuringShutdownDoesNotPreventIt() throws Exception {
        RaftHost host = builder().start();
        CompletableFuture<Void> stopped = ready(host, new SumMachine()).stopped();
        failingThread = "lockstep-core";
        readsUntilError.set(1);

        host.close();

        assertThat(storage.isOpen).isFalse();
        assertThat(host.groups()).isEmpty();
        assertThat(failureOf(stopped)).hasCause(error);
    }

    private void assertStopped(RaftHost host, RaftGroup group) throws Exception {
        assertThat(failureOf(group.stopped())).hasCause(error);
        assertThat(host.health().notLive()).singleElement().asString().contains(error.toString());
        assertThat(group.status().lastFault().code()).isEqualTo(Fault.Code.JVM_ERROR);
        for (CompletableFuture<?> later :
                List.of(
                        group.propose(ONE),
                        group.read(ONE),
                        group.awaitReady(),
                        group.awaitLeader(),
                        group.snapshot(),
                        group.report(),
                        host.remove("other"))) {
            assertThat(failureOf(later)).isInstanceOf(NotDone.class).hasCause(error);
        }
        assertThat(failureOf(group.openSession())).hasCause(error);
        assertThat(failureOf(host.balanceLeaders())).hasCause(error);
        assertThatThrownBy(() -> host.open("other", new SumMachine())).hasCause(error);
    }

    private SumMachine throwingMachine() {
        return new SumMachine() {
            @Override
            public Payload apply(Command command) {
                throw error;
            }
        };
    }

    private static RaftGroup ready(RaftHost host, SumMachine machine) throws Exception {
        RaftGroup group = host.open("sum", machine);
        get(group.awaitReady());
        return group;
    }

    private static Throwable failureOf(CompletableFuture<?> call) throws Exception {
        return get(call.handle((result, cause) -> cause));
    }

    private static <T> T get(CompletableFuture<T> future) throws Exception {
        return future.get(10, TimeUnit.SECONDS);
    }

    private RaftHost.Builder builder() {
        return RaftHost.builder()
                .cluster("test")
                .node("n1")
                .peers("n1=h:1")
                .storage(storage)
                .transport(new MemoryNetwork().transport())
                .clock(clock)
                .options(
                        RaftOptions.defaults()
                                .with()
                                .electionTimeout(Duration.ofMillis(200))
                                .build())
                .listener(
                        new RaftListener() {
                            @Override
                            public void leadershipTaken(GroupId group, long term) {
                                leadershipTaken.complete(null);
                            }

                            @Override
                            public void leadershipLost(GroupId group, long term) {
                                events.add("leadership lost");
                            }

                            @Override
                            public void halted(GroupId group, Fault fault) {
                                events.add(fault.code().name());
                            }
                        });
    }
}
