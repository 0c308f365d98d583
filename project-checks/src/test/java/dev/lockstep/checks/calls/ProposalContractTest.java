package dev.lockstep.checks.calls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.checks.calls.TwoHosts.Caller;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.node.GroupClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs what the manual promises of a call against every {@link Way} to propose. {@code
 * SessionWindowTest} checks the exact deadlines in virtual time.
 */
@Timeout(value = 3, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ProposalContractTest {
    private static final Duration NO_TIMEOUT = Duration.ofMinutes(10);
    private static final int BURST = 5 * TwoHosts.WINDOW;

    private final ExecutorService pool = Executors.newCachedThreadPool();
    private final List<ExecutorService> singles = new ArrayList<>();
    @TempDir private Path directory;
    private TwoHosts hosts;

    @AfterEach
    void close() throws IOException {
        hosts.close();
        pool.shutdownNow();
        singles.forEach(ExecutorService::shutdownNow);
    }

    private void startWithoutQuorum(Duration timeout, Executor callbacks) throws IOException {
        hosts = new TwoHosts(directory, timeout, () -> callbacks);
        hosts.loseQuorum();
    }

    /**
     * Sends the numbers from 1 in each way, and returns the calls that were not refused at once.
     */
    private Map<Caller, List<CompletableFuture<Payload>>> burst() {
        Map<Caller, List<CompletableFuture<Payload>>> accepted = new LinkedHashMap<>();
        for (Caller caller : hosts.callers) {
            List<CompletableFuture<Payload>> calls =
                    LongStream.rangeClosed(1, BURST).mapToObj(caller::propose).toList();
            int count = caller.way().refusesBeyondWindow() ? TwoHosts.WINDOW : BURST;
            assertThat(calls.subList(count, BURST))
                    .as("%s", caller.way())
                    .allMatch(call -> reason(call) == NotDone.Reason.SESSION_FULL);
            accepted.put(caller, calls.subList(0, count));
        }
        return accepted;
    }

    private static RaftException failure(CompletableFuture<?> call) {
        return call.handle((result, cause) -> cause == null ? null : RaftException.in(cause))
                .join();
    }

    private static NotDone.Reason reason(CompletableFuture<?> call) {
        return failure(call) instanceof NotDone notDone ? notDone.reason() : null;
    }

    private static List<Long> upTo(long last) {
        return LongStream.rangeClosed(1, last).boxed().toList();
    }

    @Test
    void burstWaitsForALeaderAndAppliesOnceAndInOrder() throws IOException {
        startWithoutQuorum(NO_TIMEOUT, null);
        var calls = burst();
        hosts.restoreQuorum();
        calls.forEach(
                (caller, own) -> {
                    assertThat(own)
                            .as("%s", caller.way())
                            .map(call -> call.join().asLong())
                            .isEqualTo(upTo(own.size()));
                    assertThat(caller.applied()).as("%s", caller.way()).isEqualTo(upTo(own.size()));
                });
    }

    @Test
    @Tag("slow")
    void writesOfOneThreadKeepTheirOrderAcrossWays() throws IOException {
        hosts = new TwoHosts(directory, NO_TIMEOUT, () -> null);
        for (Caller caller : hosts.callers) {
            if (caller.way().kind() == Way.Kind.RENEWING) {
                GroupClient group = caller.group();
                var other = group.renewingSession();
                other.propose(Payload.of(0L)).join();
                List<Function<Payload, CompletableFuture<?>>> ways =
                        List.of(
                                group::propose,
                                group::proposeStamped,
                                group.openSession().join()::propose,
                                other::propose);
                List<CompletableFuture<?>> calls = new ArrayList<>();
                for (var way : ways) {
                    for (int i = 0; i < BURST; i++) {
                        calls.add(caller.propose(calls.size() + 1));
                    }
                    calls.add(way.apply(Payload.of(calls.size() + 1L)));
                }
                other.close();
                calls.forEach(CompletableFuture::join);
                assertThat(caller.applied()).as("%s", caller.way()).isEqualTo(upTo(calls.size()));
            }
        }
    }

    @Test
    @Tag("slow")
    void cancelledCommandsAreNotSent() throws IOException {
        startWithoutQuorum(NO_TIMEOUT, null);
        var calls = burst();
        calls.values().forEach(own -> own.stream().skip(10).forEach(call -> call.cancel(false)));
        hosts.restoreQuorum();
        calls.forEach(
                (caller, own) -> {
                    List<Long> expected = new ArrayList<>(upTo(10));
                    if (caller.way().remote() && caller.way().kind() == Way.Kind.PLAIN) {
                        // A command that was cancelled in flight may have overtaken refused ones.
                        expected.removeIf(
                                number ->
                                        reason(own.get(number.intValue() - 1))
                                                == NotDone.Reason.NO_LEADER);
                    }
                    expected.forEach(number -> own.get(number.intValue() - 1).join());
                    while (reason(caller.propose(0)) == NotDone.Reason.SESSION_FULL) {
                        Thread.onSpinWait(); // until the cancelled commands have left the window
                    }
                    assertThat(caller.applied()).as("%s", caller.way()).isEqualTo(expected);
                });
    }

    @Test
    @Tag("slow")
    void callsEndAtTheirDeadlineOnTheCallbackThread() throws IOException {
        startWithoutQuorum(Duration.ofSeconds(3), null);
        Map<Caller, Set<Thread>> threads = new LinkedHashMap<>();
        List<CompletableFuture<?>> ends = new ArrayList<>();
        var calls = burst();
        calls.forEach(
                (caller, own) -> {
                    Set<Thread> seen = ConcurrentHashMap.newKeySet();
                    threads.put(caller, seen);
                    own.forEach(
                            call ->
                                    ends.add(
                                            call.handle(
                                                    (result, cause) ->
                                                            seen.add(Thread.currentThread()))));
                });
        ends.forEach(CompletableFuture::join);
        hosts.restoreQuorum();
        calls.forEach(
                (caller, own) -> {
                    threads.get(caller).remove(Thread.currentThread()); // a waiter may run stages
                    assertThat(threads.get(caller))
                            .as("%s", caller.way())
                            .hasSizeLessThan(2)
                            .map(Thread::getName)
                            .isSubsetOf(
                                    caller.way().remote()
                                            ? "lockstep-client-callbacks"
                                            : "lockstep-end-n1");
                    assertThat(own).as("%s", caller.way()).allMatch(call -> failure(call) != null);
                    for (long number : caller.applied()) {
                        assertThat(failure(own.get((int) number - 1)))
                                .isInstanceOf(OutcomeUnknown.class);
                    }
                    assertThat(own.subList(TwoHosts.WINDOW, own.size()))
                            .as("%s", caller.way())
                            .filteredOn(call -> failure(call) instanceof OutcomeUnknown)
                            .hasSizeLessThan(TwoHosts.WINDOW);
                });
    }

    @Test
    @Tag("slow")
    void callbacksRunSideBySideOnTheExecutor() throws IOException {
        startWithoutQuorum(NO_TIMEOUT, pool);
        List<CompletableFuture<?>> ends = new ArrayList<>();
        burst().values()
                .forEach(
                        own -> {
                            AtomicInteger missing = new AtomicInteger(TwoHosts.WINDOW);
                            CompletableFuture<Void> together = new CompletableFuture<>();
                            Runnable meet =
                                    () -> {
                                        if (missing.decrementAndGet() == 0) {
                                            together.complete(null);
                                        }
                                        together.join();
                                    };
                            own.forEach(call -> ends.add(call.thenRun(meet)));
                        });
        hosts.restoreQuorum();
        assertThat(CompletableFuture.allOf(ends.toArray(CompletableFuture<?>[]::new)))
                .succeedsWithin(Duration.ofMinutes(1));
    }

    @Test
    @Tag("slow")
    void callbackMayWaitForACommandOnAnExecutorWithOneThread() throws IOException {
        hosts = new TwoHosts(directory, NO_TIMEOUT, this::oneThread);
        for (Caller caller : hosts.callers) {
            int count = caller.way().refusesBeyondWindow() ? TwoHosts.WINDOW : BURST;
            Runnable waits =
                    () ->
                            LongStream.rangeClosed(1, count)
                                    .mapToObj(caller::propose)
                                    .toList()
                                    .get(count - 1)
                                    .join();
            CompletableFuture<Void> attached = new CompletableFuture<>();
            singles.forEach(executor -> executor.execute(attached::join));
            CompletableFuture<Void> end = caller.propose(0).thenRun(waits);
            attached.complete(null);
            assertThat(end).as("%s", caller.way()).succeedsWithin(Duration.ofMinutes(1));
        }
    }

    private Executor oneThread() {
        singles.add(Executors.newSingleThreadExecutor());
        return singles.get(singles.size() - 1);
    }

    @Test
    @Tag("slow")
    void commandsBeyondTheMemoryLimitAreRefusedAtOnce() throws IOException {
        startWithoutQuorum(NO_TIMEOUT, null);
        Payload large = Payload.wrap(new byte[256 << 10]);
        for (Caller caller : hosts.callers) {
            long limitBytes = caller.way().remote() ? 64 << 20 : TwoHosts.MAX_PENDING_BYTES;
            long acceptedBytes = 0;
            CompletableFuture<Payload> call = caller.send().apply(large);
            for (; !call.isDone(); call = caller.send().apply(large)) {
                acceptedBytes += large.size();
                assertThat(acceptedBytes).as("%s", caller.way()).isLessThanOrEqualTo(limitBytes);
            }
            if (!caller.way().refusesBeyondWindow()
                    || reason(call) != NotDone.Reason.SESSION_FULL) {
                assertThat(failure(call)).as("%s", caller.way()).isInstanceOf(Overloaded.class);
                assertThat(acceptedBytes).as("%s", caller.way()).isGreaterThan(limitBytes / 4);
            }
        }
    }

    @Test
    @Tag("slow")
    void closingEndsEveryCall() throws IOException {
        startWithoutQuorum(NO_TIMEOUT, null);
        var calls = burst();
        hosts.close();
        calls.forEach(
                (caller, own) -> {
                    assertThat(own).as("%s", caller.way()).allMatch(call -> failure(call) != null);
                    assertThat(reason(caller.propose(0)))
                            .as("%s", caller.way())
                            .isEqualTo(NotDone.Reason.CLOSED);
                    assertThat(caller.replica().status().backlog().pendingBytes()).isZero();
                });
    }
}
