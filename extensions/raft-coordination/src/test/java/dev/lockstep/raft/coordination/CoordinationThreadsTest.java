package dev.lockstep.raft.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.ForwardingGroupClient;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.spi.CallTracer;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.lang.reflect.Proxy;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the client on its own threads, which the simulations replace. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CoordinationThreadsTest {
    private final RaftCluster cluster = RaftCluster.real(1);
    private final Coordination member = Coordination.open(cluster.host(cluster.nodes().get(0)));
    private final Coordination other = Coordination.connect(member.group());

    @AfterEach
    void close() {
        other.close();
        member.close();
        cluster.close();
    }

    @Test
    void closingHandsOverLocksAndFailsWaiters() throws Exception {
        FencedLock lock = other.lock("a");
        lock.lock();
        assertThat(other.lock("a").tryLock()).isTrue();
        long token = lock.token();
        lock.lost().cancel(false);
        assertThat(member.lock("a").tryLock(1, TimeUnit.MILLISECONDS)).isFalse();
        member.lock("a").acquireAsync().cancel(false);
        CompletableFuture<Permit> failed = lock.acquireAsync();
        CompletableFuture<Permit> next = member.lock("a").acquireAsync();

        other.close();

        lock.lost().get();
        assertThat(next.get().token()).isGreaterThan(token);
        assertThatThrownBy(failed::get).hasCauseInstanceOf(NotDone.class);
        assertThatThrownBy(lock::unlock).isInstanceOf(LockLostException.class);
        assertThatThrownBy(lock::unlock).isInstanceOf(LockLostException.class);
        assertThatThrownBy(lock::lock).isInstanceOf(NotDone.class);
        next.get().close();
        assertThat(member.lock("a").isLocked()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void spanOfAWriteEndsAsItsCallerSeesIt(boolean cancelsFirst) {
        CompletableFuture<RaftSession> session = new CompletableFuture<>();
        CompletableFuture<Throwable> outcome = new CompletableFuture<>();
        GroupClient traced =
                new ForwardingGroupClient(member.group()) {
                    @Override
                    protected GroupClient wrap(GroupClient view) {
                        return view;
                    }

                    @Override
                    public CompletableFuture<RaftSession> openSession() {
                        return session;
                    }

                    @Override
                    public CallTracer callTracer() {
                        return (group, operation, name) -> outcome::complete;
                    }
                };
        NotDone refusal = new NotDone(NotDone.Reason.CLOSED, "no session");
        Runnable refuse =
                () -> {
                    session.completeExceptionally(refusal);
                    var unused = outcome.join();
                };
        try (Coordination client = Coordination.connect(traced)) {
            CompletableFuture<Long> write = client.atomicLong("n").addAndGetAsync(1);
            if (cancelsFirst) {
                // This stage runs before the client's own.
                var unused = write.whenComplete((value, failure) -> refuse.run());
                write.cancel(false);
                assertThat(outcome.join()).isInstanceOf(CancellationException.class);
            } else {
                refuse.run();
                assertThat(outcome.join()).isSameAs(refusal);
                assertThatThrownBy(write::join).hasCause(refusal);
            }
        }
    }

    @Test
    void observerSeesTheNextCandidate() throws Exception {
        Permit first = member.election("e").campaign("first").get();
        CompletableFuture<Permit> elected = new CompletableFuture<>();
        CompletableFuture<LeaderElection.Leader> seen = new CompletableFuture<>();
        member.election("e")
                .observe(
                        leader ->
                                leader.filter(now -> now.token() > first.token())
                                        .ifPresent(seen::complete));
        LeaderElection.Candidate second = other.election("e").join("second", elected::complete);
        assertThat(second.isLeader()).isFalse();
        first.close();
        assertThat(seen.get())
                .isEqualTo(new LeaderElection.Leader("second", elected.get().token()));
        assertThat(second.isLeader()).isTrue();
    }

    @Test
    void unknownCommandLeavesTheGroupRunning() {
        member.atomicLong("n").set(1);
        assertThatThrownBy(member.group().propose(Payload.of("x"))::join)
                .hasCauseInstanceOf(NotDone.class)
                .hasMessageContaining("unknown structure");
        assertThat(member.atomicLong("n").incrementAndGet()).isEqualTo(2);
    }

    @Test
    void capacityChangesOnlyWhileUnused() throws Exception {
        Permit permit = member.semaphore("s", 3).acquire(2);
        assertThat(other.semaphore("s", 3).availablePermits()).isOne();
        assertThatThrownBy(other.semaphore("s", 4)::acquire).hasMessageContaining("same capacity");
        permit.close();
        assertThat(other.semaphore("s", 4).acquire(4).isHeld()).isTrue();
    }

    @Test
    void waiterThatMayNotSubscribeFails() {
        member.lock("a").lock();
        GroupClient restricted =
                (GroupClient)
                        Proxy.newProxyInstance(
                                getClass().getClassLoader(),
                                new Class<?>[] {GroupClient.class},
                                (proxy, method, args) ->
                                        method.getName().equals("nextEvents")
                                                ? CompletableFuture.failedFuture(
                                                        new NotDone(
                                                                NotDone.Reason.REFUSED,
                                                                "not allowed"))
                                                : method.invoke(member.group(), args));
        try (Coordination client = Coordination.connect(restricted)) {
            assertThatThrownBy(client.lock("a")::lock).hasMessage("not allowed");
            member.lock("a").unlock();
            assertThat(other.lock("a").acquireAsync().join().isHeld()).isTrue();
        }
    }
}
