package dev.lockstep.raft.client;

import static dev.lockstep.raft.client.TestCluster.reason;
import static dev.lockstep.raft.client.TestCluster.seeded;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.ReadLevel;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.LongStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the contract of {@link GroupClient} against a local group and a remote client. */
class GroupClientContractTest {
    private static final Payload X = Payload.of("x");
    private static final Duration TIMEOUT = Duration.ofSeconds(25);

    @Nested
    class Local extends Contract {
        @Override
        GroupClient connect(Executor callbacks) throws IOException {
            return openGroup(callbacks);
        }
    }

    @Nested
    class Remote extends Contract {
        @Override
        GroupClient connect(Executor callbacks) throws IOException {
            openGroup(null);
            RaftClient.Builder builder =
                    seeded(cluster.serve("n1", ClientServer.builder())).timeout(TIMEOUT);
            return cluster.remote(callbacks == null ? builder : builder.callbacks(callbacks));
        }
    }

    abstract static class Contract {
        private final ExecutorService oneThread = Executors.newSingleThreadExecutor();
        @TempDir Path directory;
        TestCluster cluster;
        private volatile CompletableFuture<Boolean> gate = CompletableFuture.completedFuture(true);

        /** Returns a client of a new group. The executor is null for the default. */
        abstract GroupClient connect(Executor callbacks) throws IOException;

        GroupClient openGroup(Executor callbacks) throws IOException {
            cluster = new TestCluster(directory);
            cluster.options.maxPayloadBytes(1024).proposalTimeout(TIMEOUT);
            cluster.reserve("n1");
            RaftHost.Builder builder = cluster.builder("n1");
            RaftHost host = (callbacks == null ? builder : builder.callbacks(callbacks)).start();
            cluster.hosts.put("n1", host);
            host.open("g", new GatedCounter()).awaitReady().join();
            return cluster.local("n1");
        }

        @AfterEach
        void close() throws IOException {
            cluster.close();
            oneThread.shutdownNow();
        }

        @Test
        void commandsApplyInOrderAndReadsSeeThem() throws Exception {
            GroupClient group = connect(null);
            List<CompletableFuture<Payload>> calls =
                    LongStream.range(0, 50).mapToObj(i -> group.propose(X)).toList();
            assertThat(calls.stream().map(call -> call.join().asLong()))
                    .isEqualTo(LongStream.rangeClosed(1, 50).boxed().toList());
            Stamped write = group.proposeStamped(X).get();
            for (ReadLevel level :
                    List.of(ReadLevel.LINEARIZABLE, ReadLevel.sequential(write.index()))) {
                Stamped read = group.readStamped(Payload.EMPTY, level).get();
                assertThat(read.answer().asLong()).isEqualTo(51);
                assertThat(read.index()).isGreaterThanOrEqualTo(write.index());
            }
            assertThat(group.history()).isPresent().isEqualTo(cluster.local("n1").history());
        }

        @Test
        void nullArgumentsAreRejected() throws Exception {
            GroupClient group = connect(null);
            RaftGroup local = cluster.hosts.get("n1").group("g");
            RaftSession session = group.openSession().get();
            List<ThrowingCallable> calls =
                    List.of(
                            () -> group.propose(null),
                            () -> group.proposeUrgent(null),
                            () -> group.proposeStamped(null),
                            () -> group.proposeOnce(null),
                            () -> group.proposeOnce(new SessionCommand(null, 1, 1, X)),
                            () -> group.proposeOnce(new SessionCommand(session.id(), 1, 1, null)),
                            () -> group.read(null),
                            () -> group.read(X, null),
                            () -> group.readStamped(null, ReadLevel.LINEARIZABLE),
                            () -> group.readStamped(X, null),
                            () -> group.nextEvents(null, 0),
                            () -> group.subscribe(null, 0, batch -> {}),
                            () -> group.subscribe("", 0, null),
                            () -> group.subscribe("", 0, null, batch -> {}),
                            () -> group.subscribeFromNow(null, batch -> {}),
                            () -> group.subscribeFromNow("", null),
                            () -> session.propose(null),
                            () -> local.awaitVoter(null),
                            () -> local.changeMembers(null),
                            () -> local.addListener(null));
            calls.forEach(
                    call -> assertThatThrownBy(call).isInstanceOf(NullPointerException.class));
            assertThat(session.propose(X).get().asLong()).isEqualTo(1);
        }

        @Test
        void reportsItsConfiguredTimeout() throws Exception {
            assertThat(connect(null).callTimeout()).isEqualTo(TIMEOUT);
        }

        @Test
        void badCallsFailWithoutEffect() throws Exception {
            GroupClient group = connect(null);
            assertThat(reason(group.propose(Payload.wrap(new byte[2048]))))
                    .isEqualTo(NotDone.Reason.TOO_LARGE);
            assertThat(reason(group.read(Payload.of(-1)))).isEqualTo(NotDone.Reason.QUERY_FAILED);
            assertThatThrownBy(() -> group.propose(null)).isInstanceOf(NullPointerException.class);
            assertThatThrownBy(() -> group.nextEvents("", -7))
                    .isInstanceOf(IllegalArgumentException.class);
            assertThat(group.read(Payload.EMPTY).get().asLong()).isZero();
        }

        @Test
        void sessionDeduplicatesUntilItIsClosed() throws Exception {
            GroupClient group = connect(null);
            RaftSession session = group.openSession().get();
            SessionCommand command = new SessionCommand(session.id(), 1, 1, X);
            assertThat(group.proposeOnce(command).get().asLong()).isEqualTo(1);
            assertThat(group.proposeOnce(command).get().asLong()).isEqualTo(1);
            session.close();
            assertThat(reason(session.propose(X))).isEqualTo(NotDone.Reason.CLOSED);
        }

        @Test
        void sessionsReportTheIndexOfACommand() throws Exception {
            GroupClient group = connect(null);
            RaftSession session = group.openSession().get();
            long before = group.proposeStamped(X).get().index();
            Stamped write = session.proposeStamped(X).get();
            var renewed = group.renewingSession().proposeStamped(X).get();
            assertThat(write.answer().asLong()).isEqualTo(2);
            assertThat(renewed.result().asLong()).isEqualTo(3);
            assertThat(
                            List.of(
                                    before,
                                    write.index(),
                                    renewed.index(),
                                    group.proposeStamped(X).get().index()))
                    .isSorted()
                    .doesNotHaveDuplicates();
        }

        @Test
        void detachedSessionOutlivesItsObject() throws Exception {
            GroupClient group = connect(null);
            RaftSession session = group.openSession().get();
            SessionCommand command = new SessionCommand(session.detach(), 1, 1, X);
            session.close();
            assertThat(reason(session.propose(X))).isEqualTo(NotDone.Reason.CLOSED);
            group.propose(X).get(); // follows a close that was sent by mistake
            assertThat(group.proposeOnce(command).get().asLong()).isEqualTo(2);
        }

        @Test
        void subscriberSeesOnlyLaterEventsOfItsTopics() throws Exception {
            GroupClient group = connect(null);
            group.propose(X).get();
            CompletableFuture<EventBatch> first = new CompletableFuture<>();
            try (var subscription = group.subscribeFromNow("x", first::complete).get()) {
                group.propose(Payload.of("other")).get();
                long index = group.proposeStamped(X).get().index();
                assertThat(first.get().index()).isEqualTo(index);
                assertThat(subscription.ended()).isNotDone();
            }
        }

        @Test
        void callbackCannotWaitForACallThatNeedsItsThread() throws Exception {
            GroupClient group = connect(null);
            assertThat(inCallback(group, () -> group.propose(X).join()))
                    .isInstanceOfSatisfying(CompletionException.class, Contract::isRefusal);
            assertThat(inCallback(group, () -> group.propose(X).thenApply(x -> x).get()))
                    .isInstanceOfSatisfying(ExecutionException.class, Contract::isRefusal);
            assertThat(inCallback(group, () -> group.propose(X).get(1000, SECONDS)))
                    .isInstanceOfSatisfying(TimeoutException.class, Contract::isRefusal);
        }

        private static void isRefusal(Exception failure) {
            assertThat(failure).hasCauseInstanceOf(IllegalStateException.class);
        }

        @Test
        void callbackMayWaitForAStageThatCanCompleteWithoutItsThread() throws Exception {
            GroupClient group = connect(null);
            CompletableFuture<Payload> done = group.propose(X);
            done.get();
            for (Callable<Payload> wait :
                    List.<Callable<Payload>>of(
                            () -> group.propose(X).completeOnTimeout(X, 20, MILLISECONDS).join(),
                            () -> group.propose(X).applyToEither(later(), x -> x).join(),
                            () -> done.thenCompose(x -> later()).join(),
                            () -> done.thenApplyAsync(x -> later().join()).join())) {
                assertThat(inCallback(group, wait)).isEqualTo(X);
            }
        }

        private static CompletableFuture<Payload> later() {
            return new CompletableFuture<Payload>().completeOnTimeout(X, 20, MILLISECONDS);
        }

        @Test
        void callbackOnAnExecutorWithOneThreadMayWait() throws Exception {
            mayWaitInCallback(connect(oneThread));
        }

        @Test
        void callbackThatTheExecutorRejectedMayWait() throws Exception {
            mayWaitInCallback(
                    connect(
                            task -> {
                                throw new RejectedExecutionException();
                            }));
        }

        private void mayWaitInCallback(GroupClient group) throws Exception {
            Callable<Payload> wait = () -> group.openSession().join().propose(X).join();
            assertThat(inCallback(group, wait)).isEqualTo(Payload.of(2));
        }

        /** Returns the result or exception of a wait in a callback. Applies one command first. */
        private Object inCallback(GroupClient group, Callable<?> wait) throws Exception {
            CompletableFuture<Boolean> attached = new CompletableFuture<>();
            gate = attached;
            CompletableFuture<Object> outcome =
                    group.propose(X)
                            .thenApply(
                                    first -> {
                                        try {
                                            return wait.call();
                                        } catch (Exception e) {
                                            return e;
                                        }
                                    });
            attached.complete(true);
            return outcome.get(30, SECONDS);
        }

        /** Holds a command back until its stage is attached, which would otherwise run inline. */
        private final class GatedCounter extends TestCluster.Counter {
            @Override
            public Payload apply(Command command, EventSink events) {
                gate.join();
                return super.apply(command, events);
            }
        }
    }
}
