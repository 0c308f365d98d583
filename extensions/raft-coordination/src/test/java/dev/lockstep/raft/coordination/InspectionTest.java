package dev.lockstep.raft.coordination;

import static dev.lockstep.raft.coordination.ConnectionState.CLOSED;
import static dev.lockstep.raft.coordination.ConnectionState.CONNECTED;
import static dev.lockstep.raft.coordination.ConnectionState.SUSPENDED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.inspect.LeaseInfo;
import dev.lockstep.raft.coordination.inspect.LockInfo;
import dev.lockstep.raft.coordination.inspect.LockKind;
import dev.lockstep.raft.coordination.inspect.MapInfo;
import dev.lockstep.raft.coordination.inspect.Page;
import dev.lockstep.raft.coordination.inspect.Participant;
import dev.lockstep.raft.coordination.state.CoordinationMachine;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What operators and observers see of a real member and a remote client. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class InspectionTest {
    private static final Duration TTL = Duration.ofHours(1);

    @TempDir Path directory;
    private final BlockingQueue<String> measured = new LinkedBlockingQueue<>();
    private RaftHost host;
    private Coordination member;
    private ClientServer server;
    private RaftClient client;
    private Coordination remote;
    private Inspector inspector;

    private final class Recorder implements RaftMetrics {
        @Override
        public void lockWaited(GroupId group, String kind, boolean acquired, long nanos) {
            measured.add(kind + " " + acquired);
            throw new IllegalStateException("faulty metrics must not affect a lock");
        }

        @Override
        public void leaseLost(GroupId group) {
            measured.add("lost");
        }

        @Override
        public void leaseExpired(GroupId group) {
            measured.add("expired");
        }
    }

    @BeforeEach
    void start() throws IOException {
        host =
                RaftHost.builder()
                        .cluster("test")
                        .node("n1")
                        .peers("n1=h:1")
                        .storage(FileStorage.in(directory).withSegmentBytes(1 << 20))
                        .transport(new RestoredGroupTest.NoNetwork())
                        .metrics(new Recorder())
                        .start();
        member = Coordination.builder().leaseTtl(TTL).open(host);
        server = ClientServer.builder().listen("127.0.0.1:0").start(host);
        client = RaftClient.builder().cluster("test").seeds(server.address()).build();
        remote = connect(Coordination.builder().leaseTtl(TTL).clientName("app"));
        inspector = remote.inspector();
    }

    private Coordination connect(Coordination.Builder builder) {
        return builder.connect(client.group(Coordination.DEFAULT_GROUP));
    }

    @AfterEach
    void close() throws IOException {
        remote.close();
        client.close();
        server.close();
        member.close();
        host.close();
    }

    private LockInfo await(LockKind kind, String name, Predicate<LockInfo> condition) {
        while (true) {
            var lock = inspector.lock(kind, name).join().filter(condition);
            if (lock.isPresent()) {
                return lock.get();
            }
        }
    }

    private LeaseInfo awaitName(long lease) {
        while (true) {
            LeaseInfo info = inspector.lease(lease).join().orElseThrow();
            if (!info.client().isEmpty()) {
                return info;
            }
        }
    }

    @Test
    void showsHolderTokenAndWaitersWithTheirClients() {
        Permit leadership = member.election("a").campaign("first").join();
        var unused = remote.election("a").campaign("second");
        LockInfo queued = await(LockKind.ELECTION, "a", lock -> lock.waiterCount() == 1);
        long holder = queued.holders().get(0).leaseId();
        long waiter = queued.waiters().get(0).leaseId();
        assertThat(awaitName(holder)).isEqualTo(new LeaseInfo(holder, TTL, "n1", false, 1, 0));
        assertThat(awaitName(waiter)).isEqualTo(new LeaseInfo(waiter, TTL, "app", false, 0, 1));
        assertThat(member.inspector().locks(LockKind.ELECTION, "", 10).join().items())
                .containsExactly(
                        new LockInfo(
                                LockKind.ELECTION,
                                "a",
                                1,
                                1,
                                List.of(
                                        new Participant(
                                                holder,
                                                "n1",
                                                leadership.token(),
                                                1,
                                                false,
                                                "first")),
                                1,
                                List.of(new Participant(waiter, "app", 0, 1, false, "second"))));
        assertThat(inspector.locks(LockKind.LOCK, "", 10).join().items()).isEmpty();
        assertThat(inspector.lock(LockKind.LOCK, "a").join()).isEmpty();

        member.readWriteLock("a").readLock().acquireAsync().join();
        var unusedWriter = remote.readWriteLock("a").writeLock().acquireAsync();
        LockInfo shared = await(LockKind.READ_WRITE_LOCK, "a", lock -> lock.waiterCount() == 1);
        assertThat(List.of(shared.holders().get(0), shared.waiters().get(0)))
                .extracting(Participant::shared, Participant::permits)
                .containsExactly(tuple(true, 1), tuple(false, 1));

        remote.semaphore("a", 5).acquireAsync(2).join();
        LockInfo semaphore = inspector.lock(LockKind.SEMAPHORE, "a").join().orElseThrow();
        assertThat(semaphore.capacity()).isEqualTo(5);
        assertThat(semaphore.holders().get(0).permits()).isEqualTo(2);
    }

    @Test
    void pagesCoverEveryItemOnce() {
        List<Long> leases = new ArrayList<>();
        for (String name : List.of("a", "b", "c")) {
            leases.add(remote.lease(TTL).id());
            remote.map(name).put("key", "value");
        }
        assertThat(inspector.maps("", 2).join())
                .isEqualTo(new Page<>(List.of(new MapInfo("a", 1), new MapInfo("b", 1)), true));
        assertThat(inspector.maps("b", 1).join())
                .isEqualTo(new Page<>(List.of(new MapInfo("c", 1)), false));
        Page<LeaseInfo> second = inspector.leases(leases.get(0), 1).join();
        assertThat(second.items()).extracting(LeaseInfo::id).containsExactly(leases.get(1));
        assertThat(second.more()).isTrue();
        assertThat(inspector.leases(Long.MAX_VALUE, 1).join().items()).isEmpty();
        assertThatIllegalArgumentException().isThrownBy(() -> inspector.leases(0, 0));
        assertThatIllegalArgumentException().isThrownBy(() -> inspector.maps("", 1001));
    }

    @Test
    void responsesAreBoundedInBytes() {
        String candidate = "\u20ac".repeat(1024);
        for (int i = 0; i < 6 * 60; i++) {
            var unused = member.election("e" + i / 60).campaign(candidate);
        }
        for (int i = 0; i < 6; i++) {
            await(LockKind.ELECTION, "e" + i, lock -> lock.waiterCount() == 59);
        }
        assertThat(inspector.lock(LockKind.ELECTION, "e0").join().orElseThrow().waiters())
                .hasSizeBetween(21, 58);
        Page<LockInfo> first = inspector.locks(LockKind.ELECTION, "", 1000).join();
        assertThat(first.more()).isTrue();
        assertThat(first.items()).hasSize(5).allMatch(lock -> lock.waiters().size() == 20);
        assertThat(inspector.locks(LockKind.ELECTION, "e4", 1000).join().items())
                .extracting(LockInfo::name)
                .containsExactly("e5");
    }

    @Test
    void defaultNameIsTheProcessAndAnEmptyOneIsNotRecorded() {
        try (Coordination unnamed = connect(Coordination.builder().clientName(""));
                Coordination plain = connect(Coordination.builder())) {
            long lease = unnamed.lease(TTL).id();
            assertThat(awaitName(plain.lease(TTL).id()).client())
                    .startsWith(ProcessHandle.current().pid() + "@");
            assertThat(inspector.lease(lease).join().orElseThrow().client()).isEmpty();
        }
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Coordination.builder().clientName("x".repeat(201)));
    }

    @Test
    void forcedRevocationHandsTheLockOnAtOnce() {
        Permit first = member.lock("a").acquireAsync().join();
        CompletableFuture<Permit> second = remote.lock("a").acquireAsync();
        long lease = await(LockKind.LOCK, "a", lock -> true).holders().get(0).leaseId();
        assertThat(inspector.forceRevokeLease(lease).join()).isTrue();
        assertThat(second.join().token()).isGreaterThan(first.token());
        assertThat(inspector.forceRevokeLease(lease).join()).isFalse();
    }

    @Test
    void groupThatDoesNotKnowTheQueriesGivesAClearError() {
        var machine = new CoordinationMachine();
        host.open(
                "old",
                (StateMachine)
                        Proxy.newProxyInstance(
                                getClass().getClassLoader(),
                                new Class<?>[] {StateMachine.class},
                                (proxy, method, args) -> {
                                    if (method.getName().endsWith("uery")) {
                                        throw new IllegalArgumentException("unknown structure 10");
                                    }
                                    return method.invoke(machine, args);
                                }));
        for (var group : List.of(host.group("old"), client.group("old"))) {
            assertThatThrownBy(Inspector.of(group).leases(0, 1)::join)
                    .hasMessageContaining("upgrade its members");
        }
    }

    @Test
    @Tag("slow")
    void waitsAndLossesAreMeasured() throws InterruptedException {
        try (Coordination own = connect(Coordination.builder().metrics(new Recorder()))) {
            member.lock("a").acquireAsync().join();
            assertThat(measured.take()).isEqualTo("LOCK true");
            assertThat(own.lock("a").tryLock()).isFalse();
            assertThat(measured.take()).isEqualTo("LOCK false");
            inspector.revokeLease(own.lease(Duration.ofSeconds(2)).id()).join();
            assertThat(List.of(measured.take(), measured.take()))
                    .containsExactlyInAnyOrder("lost", "expired");
        }
        assertThat(measured).as("measurements of closing").isEmpty();
    }

    @Test
    @Tag("slow")
    void listenerHearsOfABlockedCallbackAndOfALostServer() throws Exception {
        BlockingQueue<ConnectionState> states = new LinkedBlockingQueue<>();
        Coordination observer = connect(Coordination.builder().staleAfter(Duration.ofSeconds(1)));
        observer.addConnectionListener(states::add);
        skipTo(states, CONNECTED);
        CompletableFuture<Void> unblocked = new CompletableFuture<>();
        observer.election("a").observe(leader -> unblocked.join());
        assertThat(states.take()).isEqualTo(SUSPENDED);
        unblocked.complete(null);
        assertThat(states.take()).isEqualTo(CONNECTED);
        String address = server.address();
        server.close();
        assertThat(states.take()).isEqualTo(SUSPENDED);
        server = ClientServer.builder().listen(address).start(host);
        assertThat(states.take()).isEqualTo(CONNECTED);
        observer.close();
        skipTo(states, CLOSED);
    }

    /** A busy machine can suspend a client at any time. */
    private static void skipTo(BlockingQueue<ConnectionState> states, ConnectionState expected)
            throws InterruptedException {
        ConnectionState state = states.take();
        assertThat(state == SUSPENDED ? states.take() : state).isEqualTo(expected);
    }
}
