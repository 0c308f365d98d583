package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.ReadLevel;
import java.io.IOException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * In every state of a replica, each API method that returns a future completes it, and a failure
 * says whether anything was done.
 */
@Timeout(120)
class EveryCallEndsTest {
    private static final List<NodeId> ALONE = List.of(NodeId.of("n1"));

    /** Methods whose futures wait until the group is closed. */
    private static final Set<String> UNTIL_CLOSED = Set.of("stopped");

    /** Methods whose futures may wait as long as the replica is open. */
    private static final Set<String> WITHOUT_DEADLINE =
            Set.of("awaitLeader", "awaitReady", "awaitVoter", "nextEvents", "snapshot", "stopped");

    private static final RaftOptions OPTIONS =
            RaftOptions.defaults()
                    .with()
                    .electionTimeout(Duration.ofMillis(400))
                    .proposalTimeout(Duration.ofSeconds(2))
                    .maxPendingBytes(1000)
                    .build();

    private final ThreeHosts cluster = new ThreeHosts(OPTIONS);
    private final CountDownLatch free = new CountDownLatch(1);

    /** The future of each method that was called in the state under test. */
    private final Map<String, CompletableFuture<?>> calls = new TreeMap<>();

    @AfterEach
    void stopAll() throws IOException {
        free.countDown();
        cluster.close();
    }

    private static Object argument(Class<?> type) {
        if (type == Payload.class) {
            return Payload.of(1);
        }
        if (type == ReadLevel.class) {
            return ReadLevel.LINEARIZABLE;
        }
        if (type == SessionCommand.class) {
            return new SessionCommand(new SessionId(1, 1), 1, 1, Payload.of(1));
        }
        if (type == MembershipChange.class) {
            return MembershipChange.builder().remove("n3").build();
        }
        if (type == String.class) {
            return "sum";
        }
        if (type == Consumer.class) {
            return (Consumer<Object>) event -> {};
        }
        if (type == Supplier.class) {
            return (Supplier<CompletableFuture<?>>)
                    () ->
                            CompletableFuture.failedFuture(
                                    new NotDone(NotDone.Reason.REFUSED, "the check failed"));
        }
        if (type == long.class) {
            return 1L;
        }
        if (type == Collection.class) {
            return ALONE;
        }
        if (type == NodeId.class) {
            return NodeId.of("n2");
        }
        throw new AssertionError("this test has to learn how to make a " + type);
    }

    private void callAll(Class<?> api, Object of) throws Exception {
        Method[] methods = api.getMethods();
        Arrays.sort(methods, Comparator.comparing(Method::toString));
        for (Method method : methods) {
            if (CompletableFuture.class.isAssignableFrom(method.getReturnType())) {
                Object[] arguments =
                        Arrays.stream(method.getParameterTypes())
                                .map(EveryCallEndsTest::argument)
                                .toArray();
                calls.put(
                        api.getSimpleName() + "." + method.getName(),
                        (CompletableFuture<?>) method.invoke(of, arguments));
            }
        }
    }

    private void callAll(RaftHost host, RaftGroup group) throws Exception {
        callAll(RaftGroup.class, group);
        callAll(RaftHost.class, host);
        assertThat(calls).hasSizeGreaterThan(12);
    }

    /**
     * Checks that all futures have completed, or will when the host is closed. The wait is longer
     * than promised because the machine may be busy. DeadlineTest checks deadlines in virtual time.
     *
     * @param waiting the methods whose futures may still wait
     */
    private void checkEnds(Set<String> waiting) throws Exception {
        long untilNanos = System.nanoTime() + OPTIONS.proposalTimeout().multipliedBy(5).toNanos();
        for (Map.Entry<String, CompletableFuture<?>> each : calls.entrySet()) {
            String method = each.getKey();
            boolean mayWait = waiting.contains(method.substring(method.indexOf('.') + 1));
            Throwable failure = null;
            try {
                failure =
                        each.getValue()
                                .handle((answer, why) -> why)
                                .get(
                                        mayWait ? 1 : untilNanos - System.nanoTime(),
                                        TimeUnit.NANOSECONDS);
            } catch (TimeoutException e) {
                assertThat(mayWait).as("%s doesn't end", method).isTrue();
            }
            if (failure != null) {
                assertThat(failure).as(method).isInstanceOf(RaftException.class);
            }
        }
    }

    /** Keeps the group's startup out of the short proposal timeout. */
    private static RaftSession openSession(RaftGroup group) throws Exception {
        get(group.awaitReady());
        return get(group.openSession());
    }

    private void endAll() throws Exception {
        checkEnds(WITHOUT_DEADLINE);
        free.countDown();
        cluster.close();
        checkEnds(Set.of());
    }

    @Test
    void callsEndOnAClosedGroupAndAClosedHost() throws Exception {
        RaftHost host = cluster.startAlone("n1");
        RaftGroup group = host.open("sum", ALONE, new SumMachine());
        RaftSession session = openSession(group);
        group.close();
        callAll(host, group);
        callAll(RaftSession.class, session);
        checkEnds(Set.of());
        host.close();
        callAll(host, group);
        callAll(RaftSession.class, session);
        checkEnds(Set.of());
    }

    @Test
    void callsEndOnAHaltedReplica() throws Exception {
        RaftHost host = cluster.startAlone("n1");
        SumMachine broken =
                new SumMachine() {
                    @Override
                    public Payload apply(Command command) {
                        throw new IllegalStateException("broken");
                    }
                };
        RaftGroup group = host.open("sum", ALONE, broken);
        RaftSession session = openSession(group);
        calls.put("the one that breaks it", group.propose(Payload.of(1)));
        checkEnds(Set.of());
        await().until(() -> group.status().fault() != null);
        callAll(host, group);
        callAll(RaftSession.class, session);
        checkEnds(UNTIL_CLOSED);
    }

    @Test
    void callsEndOnAReplicaThatFailedToOpen() throws Exception {
        cluster.disk("n1").failOpening = new IOException("no");
        RaftHost host = cluster.startAlone("n1");
        RaftGroup group = host.open("sum", ALONE, new SumMachine());
        callAll(host, group);
        checkEnds(UNTIL_CLOSED);
    }

    @Test
    @Tag("slow")
    void callsEndOnAReplicaThatIsStillOpening() throws Exception {
        cluster.disk("n1").mayOpen = free;
        RaftHost host = cluster.startAlone("n1");
        RaftGroup group = host.open("sum", ALONE, new SumMachine());
        callAll(host, group);
        endAll();
    }

    /** Records, for each method, the thread that runs the dependents of its future. */
    private Map<String, String> noteThreads() {
        Map<String, String> threads = new ConcurrentSkipListMap<>();
        calls.replaceAll(
                (method, future) ->
                        future.handle(
                                (answer, why) ->
                                        threads.put(method, Thread.currentThread().getName())));
        return threads;
    }

    @Test
    void callsEndOnTheCallbackExecutor() throws Exception {
        ExecutorService executor =
                Executors.newSingleThreadExecutor(task -> new Thread(task, "callbacks"));
        try {
            // A refusal for lack of memory would complete its future at once.
            cluster.options(OPTIONS.with().maxPendingBytes(100_000).build());
            RaftHost host = cluster.calledBackBy(executor).startAlone("n1");
            RaftGroup group = host.open("sum", ALONE, new SumMachine());
            RaftSession session = openSession(group);
            executor.execute(
                    () -> {
                        try {
                            free.await();
                        } catch (InterruptedException e) {
                            throw new IllegalStateException(e);
                        }
                    });
            callAll(RaftGroup.class, group);
            callAll(RaftSession.class, session);
            calls.put("RaftHost.remove", host.remove("another"));
            Map<String, String> threads = noteThreads();
            free.countDown();
            checkEnds(WITHOUT_DEADLINE);
            group.close();
            checkEnds(Set.of());
            assertThat(threads).hasSameSizeAs(calls);
            assertThat(threads.values()).containsOnly("callbacks");
            cluster.close();
        } finally {
            executor.shutdown();
        }
    }

    /** A saturated executor may run a task on the caller's thread. */
    @Test
    @Tag("slow")
    void callsNeverEndOnACoreLoop() throws Exception {
        RaftHost host = cluster.calledBackBy(Runnable::run).startAlone("n1");
        RaftGroup group = host.open("sum", new SumMachine());
        callAll(host, group);
        Map<String, String> threads = noteThreads();
        endAll();
        assertThat(threads.values())
                .contains("lockstep-end-n1")
                .noneMatch(thread -> thread.startsWith("lockstep-core"));
    }

    @Test
    @Tag("slow")
    void callsEndWithoutALeader() throws Exception {
        RaftHost host = cluster.startAlone("n1");
        RaftGroup group = host.open("sum", new SumMachine());
        callAll(host, group);
        endAll();
    }

    /** The state machine hangs, and its queue is full. */
    @Test
    @Tag("slow")
    void callsEndOnAnOverloadedReplica() throws Exception {
        RaftHost host = cluster.startAlone("n1");
        CountDownLatch hangs = new CountDownLatch(1);
        SumMachine hanging =
                new SumMachine() {
                    @Override
                    public Payload apply(Command command) {
                        hangs.countDown();
                        try {
                            free.await();
                        } catch (InterruptedException e) {
                            throw new IllegalStateException(e);
                        }
                        return super.apply(command);
                    }
                };
        RaftGroup group = host.open("sum", ALONE, hanging);
        RaftSession session = get(group.openSession());
        for (int i = 0; i < 100; i++) {
            calls.put("proposal " + i, group.propose(Payload.of(1)));
        }
        hangs.await(); // a backup that catches up before then waits for a snapshot, with no timeout
        callAll(host, group);
        callAll(RaftSession.class, session);
        endAll();
    }
}
