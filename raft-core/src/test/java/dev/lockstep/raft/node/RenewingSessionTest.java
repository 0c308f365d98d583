package dev.lockstep.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionExpired;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.runtime.request.CallResources;
import dev.lockstep.raft.runtime.request.GuardedFuture;
import dev.lockstep.raft.spi.ReadLevel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** The test ends each opening and attempt itself, and advances the time. */
class RenewingSessionTest {
    private static final NotDone EXPIRED = new NotDone(NotDone.Reason.SESSION_EXPIRED, "expired");

    private final Group group = new Group();
    private final RenewingSession<Payload, Payload> session = group.renewingSession();

    private static final class Session implements RaftSession {
        final Map<String, CompletableFuture<Payload>> sent = new LinkedHashMap<>();
        Supplier<CompletableFuture<Payload>> attempts = CompletableFuture::new;
        boolean closed;

        @Override
        public SessionId id() {
            return new SessionId(1, 1);
        }

        @Override
        public CompletableFuture<Payload> propose(Payload command) {
            CompletableFuture<Payload> attempt = attempts.get();
            assertThat(sent.put(command.asString(), attempt)).isNull();
            return attempt;
        }

        void succeed(String command) {
            sent.get(command).complete(Payload.of("did " + command));
        }

        void fail(String command, Exception cause) {
            sent.get(command).completeExceptionally(cause);
        }

        @Override
        public void close() {
            closed = true;
        }
    }

    private static final class Group implements GroupClient, CallResources {
        final CallResources memory = new OwnResources();
        final List<CompletableFuture<RaftSession>> openings = new ArrayList<>();
        final Map<Runnable, Long> timers = new LinkedHashMap<>();
        UUID history = new UUID(1, 1);
        Supplier<CompletableFuture<RaftSession>> newOpening = CompletableFuture::new;
        long nanos;

        CompletableFuture<RaftSession> opening() {
            return openings.get(openings.size() - 1);
        }

        Session open() {
            Session opened = new Session();
            assertThat(opening().complete(opened)).isTrue();
            return opened;
        }

        void pass(int seconds) {
            nanos += Duration.ofSeconds(seconds).toNanos();
            for (Runnable task : List.copyOf(timers.keySet())) {
                if (timers.getOrDefault(task, Long.MAX_VALUE) <= nanos) {
                    timers.remove(task);
                    task.run();
                }
            }
        }

        @Override
        public long nanoTime() {
            return nanos;
        }

        @Override
        public Runnable runAfter(long delayNanos, Runnable task) {
            timers.put(task, nanos + delayNanos);
            return () -> timers.remove(task);
        }

        @Override
        public Object orderScope() {
            return this;
        }

        @Override
        public NotDone admit(int payloadBytes) {
            return memory.admit(payloadBytes);
        }

        @Override
        public void readmit(int payloadBytes) {
            memory.readmit(payloadBytes);
        }

        @Override
        public void release(int payloadBytes) {
            memory.release(payloadBytes);
        }

        @Override
        public void execute(Runnable callback) {
            callback.run();
        }

        @Override
        public CompletableFuture<RaftSession> openSession() {
            openings.add(newOpening.get());
            return opening();
        }

        @Override
        public Optional<UUID> history() {
            return Optional.of(history);
        }

        @Override
        public GroupId id() {
            return GroupId.of("g");
        }

        @Override
        public CompletableFuture<Payload> propose(Payload command) {
            throw new AssertionError();
        }

        @Override
        public CompletableFuture<Payload> proposeOnce(SessionCommand command) {
            throw new AssertionError();
        }

        @Override
        public CompletableFuture<Payload> read(Payload query, ReadLevel level) {
            throw new AssertionError();
        }

        @Override
        public CompletableFuture<Stamped> proposeStamped(Payload command) {
            throw new AssertionError();
        }

        @Override
        public CompletableFuture<Stamped> readStamped(Payload query, ReadLevel level) {
            throw new AssertionError();
        }
    }

    private CompletableFuture<Payload> propose(String command) {
        return session.propose(Payload.of(command));
    }

    private static Throwable failure(CompletableFuture<?> call) {
        assertThat(call).isCompletedExceptionally();
        return call.handle((value, cause) -> cause).join();
    }

    @Test
    void firstCommandOpensOneSessionForAll() {
        assertThat(group.openings).isEmpty();
        var a = propose("a");
        var unused = propose("b");
        Session first = group.open();
        unused = propose("c");
        first.succeed("a");

        assertThat(group.openings).hasSize(1);
        assertThat(first.sent.keySet()).containsExactly("a", "b", "c");
        assertThat(a).isCompletedWithValue(Payload.of("did a"));
    }

    @Test
    void commandsThatDidNotRunMoveInOrderOnceAllAttemptsHaveEnded() {
        var a = propose("a");
        Session first = group.open();
        var b = propose("b");
        var unused = propose("c");
        first.fail("c", EXPIRED);
        Session second = group.open();
        unused = propose("d");
        first.fail("a", new SessionExpired("may have run"));
        assertThat(second.sent).isEmpty();
        assertThat(first.closed).as("while another thread may be sending in it").isFalse();
        first.fail("b", EXPIRED);
        second.succeed("b");

        assertThat(second.sent.keySet()).containsExactly("b", "c", "d");
        assertThat(failure(a)).isInstanceOf(SessionExpired.class);
        assertThat(b).isCompletedWithValue(Payload.of("did b"));
        assertThat(first.closed).isTrue();
    }

    @Test
    void commandDoesNotMoveAfterALaterOneThatMayHaveRun() {
        var a = propose("a");
        Session first = group.open();
        var unused = propose("b");
        first.fail("a", EXPIRED);
        first.fail("b", new SessionExpired("may have run"));

        assertThat(group.open().sent).isEmpty();
        assertThat(failure(a)).isInstanceOf(NotDone.class).hasMessageContaining("later command");
    }

    @Test
    void timeoutKeepsTheSessionInWhichTheCommandMayStillRun() {
        var a = propose("a");
        Session first = group.open();
        first.fail("a", new OutcomeUnknown("timed out"));
        var unused = propose("b");

        assertThat(failure(a)).hasMessage("timed out");
        assertThat(first.sent).containsOnlyKeys("a", "b");
    }

    @Test
    void failedOpeningIsRepeatedForCommandsThatHaveTimeLeft() {
        var a = propose("a");
        group.pass(5);
        var b = propose("b");
        group.pass(3);
        var c = propose("c");
        group.pass(2);
        group.opening().completeExceptionally(new OutcomeUnknown("n2 is silent"));
        assertThat(failure(a)).isInstanceOf(NotDone.class).hasMessageContaining("n2 is silent");
        assertThat(b).isNotDone();
        group.pass(5);

        assertThat(failure(b)).isInstanceOf(NotDone.class).hasMessageContaining("n2 is silent");
        assertThat(group.open().sent).containsOnlyKeys("c");
        assertThat(c).isNotDone();
    }

    @Test
    void movedCommandKeepsItsDeadline() {
        var unused = propose("first");
        Session first = group.open();
        first.succeed("first");
        var a = propose("a");
        group.pass(4);
        var b = propose("b");
        group.pass(4);
        first.fail("a", EXPIRED);
        first.fail("b", EXPIRED);
        group.pass(2);
        assertThat(failure(a)).isInstanceOf(NotDone.class);
        Session second = group.open();
        group.pass(4);

        assertThat(failure(b)).isInstanceOf(OutcomeUnknown.class);
        assertThat(second.sent).containsOnlyKeys("b");
        assertThat(second.sent.get("b")).isCancelled();
    }

    @Test
    void newHistoryIsReportedOnce() {
        var a = propose("a");
        Session first = group.open();
        var late = propose("late");
        group.history = new UUID(2, 2);
        first.fail("a", EXPIRED);
        Session second = group.open();
        first.fail("late", EXPIRED);
        var unused = propose("b");

        assertThat(failure(a)).isInstanceOf(NotDone.class).hasMessageContaining("created again");
        assertThat(failure(late)).hasMessageContaining("created again");
        assertThat(second.sent).containsOnlyKeys("b");
    }

    /** A call whose outcome is queued behind the test's thread, as on a callback executor. */
    private static final class QueuedCall<T> implements GuardedFuture.Call {
        final CompletableFuture<T> future = GuardedFuture.of(this);
        final Consumer<CompletableFuture<T>> outcome;

        QueuedCall(Consumer<CompletableFuture<T>> outcome) {
            this.outcome = outcome;
        }

        @Override
        public boolean mayNeedCurrentThread() {
            return true;
        }

        @Override
        public IllegalStateException deadlock() {
            return null;
        }

        @Override
        public void helpDeliver() {
            outcome.accept(future);
        }

        @Override
        public void abandonWith(Future<?> wrapper) {}
    }

    @Test
    void callbackThatWaitsDeliversTheEarlierAttemptsItself() throws Exception {
        Session first = new Session();
        Session second = new Session();
        first.attempts =
                () -> new QueuedCall<Payload>(a -> a.completeExceptionally(EXPIRED)).future;
        second.attempts = () -> new QueuedCall<Payload>(a -> a.complete(Payload.of(1L))).future;
        Session[] next = {first};
        group.newOpening = () -> new QueuedCall<RaftSession>(o -> o.complete(next[0])).future;
        var unused = propose("a");
        group.opening().complete(first);
        next[0] = second;

        assertThat(propose("b").get(1, TimeUnit.MINUTES).asLong()).isOne();
        assertThat(second.sent.keySet()).containsExactly("a", "b");
    }

    @Test
    void cancelledCommandIsNotSent() {
        propose("a").cancel(false);
        var unused = propose("b");

        assertThat(group.open().sent).containsOnlyKeys("b");
    }

    @Test
    void closeLetsPendingCommandsFinish() {
        var a = propose("a");
        session.close();
        assertThat(failure(propose("b"))).hasMessageContaining("closed");
        Session first = group.open();
        assertThat(first.closed).isFalse();
        first.succeed("a");

        assertThat(a).isCompletedWithValue(Payload.of("did a"));
        assertThat(first.closed).isTrue();
    }

    @Test
    void waitingCommandsAreBounded() {
        Payload large = Payload.wrap(new byte[1 << 20]);
        for (int i = 0; i < 64; i++) {
            assertThat(session.propose(large)).isNotDone();
        }
        assertThat(failure(session.propose(large))).isInstanceOf(Overloaded.class);
        group.opening().completeExceptionally(new NotDone(NotDone.Reason.CLOSED, "closed"));
        group.opening().completeExceptionally(new NotDone(NotDone.Reason.CLOSED, "closed"));

        assertThat(session.propose(large)).isNotDone();
    }

    @Test
    void wrapperSeesTheSessionsAndKeepsTheGroupsTime() {
        List<String> opened = new ArrayList<>();
        GroupClient wrapper =
                new ForwardingGroupClient(group) {
                    @Override
                    protected GroupClient wrap(GroupClient view) {
                        return view;
                    }

                    @Override
                    public CompletableFuture<RaftSession> openSession() {
                        opened.add("session");
                        return super.openSession();
                    }
                };
        var a = wrapper.renewingSession().propose(Payload.of("a"));
        group.open();
        group.pass(10);

        assertThat(opened).hasSize(1);
        assertThat(failure(a)).isInstanceOf(OutcomeUnknown.class);
    }
}
