package dev.lockstep.checks.leaks;

import static dev.lockstep.checks.leaks.Deployment.SHORT;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.checks.leaks.Deployment.Publisher;
import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.ConnectionState;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.DistributedCountDownLatch;
import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.coordination.HeldLocks;
import dev.lockstep.raft.coordination.LeaderElection;
import dev.lockstep.raft.coordination.Lease;
import dev.lockstep.raft.coordination.Permit;
import dev.lockstep.raft.coordination.map.Registration;
import dev.lockstep.raft.metrics.micrometer.MicrometerMetrics;
import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.BackupSet;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.node.RenewingSession;
import dev.lockstep.raft.node.Subscription;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Transaction;
import dev.lockstep.raft.runtime.result.ResultAccount;
import dev.lockstep.raft.shards.ShardClient;
import dev.lockstep.raft.shards.ShardSession;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.ForwardingStateMachine;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.storage.disk.Disk;
import dev.lockstep.raft.storage.tools.Replay;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.transport.netty.NettyTransport;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;

/** Everything in the public API that can be closed, cancelled or left to time out. */
final class Kinds {
    private static final Duration LONG = Duration.ofMinutes(10);

    /** An index that no group reaches. */
    private static final long FAR = Long.MAX_VALUE / 2;

    /**
     * A host cannot tell a remote subscriber that ended after a page from one that will call again,
     * so it keeps the position. {@code EventMemoryTest} and {@code EvictedTopicsTest} check the
     * limits of this table. Local subscribers get no such allowance.
     */
    private static final String SUBSCRIBER_POSITIONS = "EvictedTopics.absent";

    private final List<Kind> kinds = new ArrayList<>();

    private interface Use<T> {
        void run(T target, String name) throws Exception;
    }

    private Kinds() {}

    static List<Kind> all() {
        Kinds all = new Kinds();
        all.groupCalls();
        all.timeouts();
        all.hostCalls();
        all.coordination();
        all.services();
        return all.kinds;
    }

    private void groupCalls() {
        onGroups(
                "session",
                (group, name) -> {
                    try (RaftSession session = group.openSession().join()) {
                        session.propose(Payload.EMPTY).join();
                    }
                },
                RaftSession.class);
        onGroups(
                "renewing session closed while it opens",
                (group, name) -> {
                    var session = group.renewingSession();
                    CompletableFuture<Payload> command = session.propose(Payload.EMPTY);
                    session.close();
                    command.join();
                },
                RenewingSession.class);
        onGroups(
                "session of shards",
                (group, name) -> {
                    try (var session = ShardClient.of(shard -> group, "set", 1).openSession()) {
                        session.propose(name, Payload.EMPTY).join();
                    }
                },
                ShardSession.class);
        onGroups(
                "cancelled opening of a session",
                (group, name) -> {
                    CompletableFuture<RaftSession> opening = group.openSession();
                    if (!opening.cancel(false)) {
                        opening.join().close();
                    }
                    group.propose(Payload.EMPTY).join();
                });
        onGroups(
                "subscription",
                (group, name) -> end(group.subscribeFromNow(name, batch -> {}).join()),
                Subscription.class);
        onGroups(
                "cancelled opening of a subscription",
                (group, name) -> {
                    CompletableFuture<Subscription> opening =
                            group.subscribeFromNow(name, batch -> {});
                    if (!opening.cancel(false)) {
                        end(opening.join());
                    }
                    group.read(Payload.EMPTY).join();
                });
        onGroups(
                "cancelled wait for events",
                (group, name) -> {
                    CompletableFuture<EventPage> page = group.nextEvents(name, FAR);
                    group.read(Payload.EMPTY).join();
                    page.cancel(false);
                });
        onGroups(
                "cancelled proposal and read",
                (group, name) -> {
                    group.propose(Payload.EMPTY).cancel(false);
                    group.read(Payload.EMPTY).cancel(false);
                    group.propose(Payload.EMPTY).join();
                });
        onGroups(
                "invalid read",
                (group, name) ->
                        assertThatThrownBy(() -> group.read(Payload.of(name), null))
                                .isInstanceOf(NullPointerException.class));
    }

    private void timeouts() {
        cheap("calls without a quorum, local", (on, name) -> timeOut(on.stuck));
        cheap(
                "calls without a quorum, remote",
                (on, name) -> timeOut(on.impatientClient.group("stuck")));
        cheap(
                "call to a missing group, remote",
                (on, name) -> {
                    fails(on.impatientClient.group(name).propose(Payload.EMPTY));
                    assertThat(on.client.group(name).history()).isEmpty();
                });
        cheap(
                "read of a future index",
                (on, name) -> fails(on.stuck.read(Payload.EMPTY, ReadLevel.sequential(FAR))));
        cheap("backup without a quorum", (on, name) -> fails(on.stuck.backup()));
        cheap(
                "cancelled wait for a leader",
                (on, name) -> cancel(on.stuck, on.stuck.awaitLeader()));
        cheap(
                "cancelled wait for readiness",
                (on, name) -> cancel(on.stuck, on.stuck.awaitReady()));
        cheap(
                "cancelled wait for a voter",
                (on, name) -> cancel(on.leader, on.leader.awaitVoter(NodeId.of(name))));
        cheap("cancelled wait for copies", (on, name) -> cancel(on.leader, on.leader.copies(FAR)));
        cheap("cancelled wait for a stop", (on, name) -> cancel(on.leader, on.leader.stopped()));
        cheap(
                "timed-out wait for a leader",
                (on, name) ->
                        assertThatThrownBy(on.stuck.awaitLeader().orTimeout(1, MILLISECONDS)::join)
                                .hasCauseInstanceOf(TimeoutException.class));
    }

    private void hostCalls() {
        cheap(
                "listener",
                (on, name) -> {
                    RaftListener listener = new RaftListener() {};
                    on.leader.addListener(listener);
                    on.leader.report().join();
                    on.leader.removeListener(listener);
                });
        cheap("resource report", (on, name) -> on.first.reportResources(() -> List.of()).run());
        cheap(
                "memory accounts",
                (on, name) -> {
                    try (MemoryBudget.Account account =
                                    on.first.memory().account(MemoryUse.REQUESTS);
                            ResultAccount results = new ResultAccount(on.first.memory())) {
                        account.charge(100);
                        results.charge(100);
                    }
                },
                MemoryBudget.Account.class);
        heavy(
                "group closed with a session and a subscription",
                (on, name) -> {
                    try (RaftGroup group =
                            on.first.open(name, List.of(NodeId.of("n1")), new Publisher())) {
                        group.subscribe(name, 0, batch -> {});
                        group.openSession().join().propose(Payload.of(name)).join();
                        on.client.group(name).read(Payload.EMPTY).join();
                    }
                    on.first.removeThoughMember(name).join();
                },
                RaftGroup.class);
        // Records of the name, which recognize or route to a group that is created again.
        keeps(
                "ClientRuntime.histories",
                "ExpectedHistories.expected",
                "RequestDispatcher.described",
                "Replicas.removed");
        heavy(
                "backup",
                (on, name) -> {
                    on.leader.backup().join().writeTo(OutputStream.nullOutputStream(), true);
                    on.follower.backup().join().close();
                    CompletableFuture<Backup> taking = on.leader.backup();
                    if (!taking.cancel(false)) {
                        taking.join().close();
                    }
                },
                Backup.class);
        heavy(
                "backup set",
                (on, name) -> {
                    try (BackupSet set =
                                    BackupSet.open(
                                            on.directory.resolve(name),
                                            on.first.identity().cluster(),
                                            List.of(on.leader.id()));
                            Backup backup = on.leader.backup().join()) {
                        set.save(on.leader.id(), backup.stream(), false);
                        set.complete(List.of());
                    }
                },
                BackupSet.class);
        heavy(
                "replay",
                (on, name) -> {
                    try (var replay = Replay.of(on.backupFile, "g").open(Publisher::new)) {
                        replay.runTo(replay.lastIndex());
                    }
                },
                Replay.class);
    }

    private void coordination() {
        onCoordination(
                "lease",
                (client, name) -> {
                    try (Lease lease = client.lease(LONG)) {
                        client.map(name).put(name, "value", lease);
                    }
                },
                Lease.class);
        onCoordination(
                "lock",
                (client, name) -> {
                    for (FencedLock lock :
                            List.of(
                                    client.lock(name),
                                    client.readWriteLock(name + "-rw").readLock())) {
                        lock.lock();
                        try {
                            assertThat(lock.isHeldByCurrentThread()).isTrue();
                        } finally {
                            lock.unlock();
                        }
                    }
                });
        onCoordination(
                "cancelled and timed-out waits for a lock",
                (client, name) -> {
                    try (Permit held = client.lock(name).acquireAsync().join()) {
                        CompletableFuture<?> waiting = client.lock(name).tryAcquireAsync(LONG);
                        assertThat(client.lock(name).tryAcquireAsync(SHORT).join()).isEmpty();
                        assertThat(waiting.cancel(false)).isEqualTo(held.isHeld());
                    }
                },
                Permit.class);
        onCoordination(
                "several locks",
                (client, name) -> client.lockAll(List.of(name, name + "/other")).close(),
                HeldLocks.class);
        onCoordination(
                "semaphore",
                (client, name) ->
                        client.semaphore(name, 2).tryAcquire(1, LONG).orElseThrow().close());
        onCoordination(
                "election",
                (client, name) -> {
                    CountDownLatch elected = new CountDownLatch(1);
                    LeaderElection election = client.election(name);
                    LeaderElection.Observation observation = election.observe(leader -> {});
                    LeaderElection.Candidate candidate =
                            election.join(name, permit -> elected.countDown());
                    elected.await();
                    election.campaign("second").cancel(false);
                    candidate.close();
                    observation.close();
                },
                LeaderElection.Candidate.class,
                LeaderElection.Observation.class);
        keeps(SUBSCRIBER_POSITIONS);
        onCoordination(
                "watch, observer and registration",
                (client, name) -> {
                    CountDownLatch seen = new CountDownLatch(2);
                    Subscription watch = client.map(name).watch("", change -> seen.countDown());
                    Subscription observer =
                            client.map(name).observe("", listing -> seen.countDown());
                    Registration registration = client.map(name).register(name, "value", LONG);
                    seen.await();
                    end(watch);
                    end(observer);
                    registration.close();
                },
                Registration.class);
        keeps(SUBSCRIBER_POSITIONS);
        onCoordination(
                "watch of keys that never change",
                (client, name) -> end(client.map("idle").watch(name, change -> {})));
        keeps(SUBSCRIBER_POSITIONS);
        onCoordination(
                "cancelled, timed-out and released waits for a latch",
                (client, name) -> {
                    DistributedCountDownLatch latch = client.countDownLatch(name);
                    latch.trySetCount(1);
                    CompletableFuture<?> cancelled = latch.awaitAsync(LONG);
                    CompletableFuture<?> released = latch.awaitAsync(LONG);
                    assertThat(latch.await(SHORT)).isFalse();
                    cancelled.cancel(false);
                    latch.countDown();
                    released.join();
                });
        keeps(SUBSCRIBER_POSITIONS);
        onCoordination(
                "rate limiter",
                (client, name) -> client.rateLimiter(name, 1, 1, Duration.ofMillis(50)).acquire(1));
        onCoordination(
                "connection listener",
                (client, name) -> {
                    Consumer<ConnectionState> listener = new ArrayList<ConnectionState>()::add;
                    client.addConnectionListener(listener);
                    client.removeConnectionListener(listener);
                });
        heavy(
                "coordination client closed with a lock and a watch",
                (on, name) -> {
                    for (GroupClient group : List.of(on.local.group(), on.remote.group())) {
                        try (Coordination client = Coordination.connect(group)) {
                            client.map(name).watch("", change -> {});
                            client.lock(name).lock();
                        }
                    }
                },
                Coordination.class);
    }

    private void services() {
        heavy(
                "client closed with a session and a subscription",
                (on, name) -> {
                    try (RaftClient client = on.client().build()) {
                        client.group("g").subscribe(name, FAR, batch -> {});
                        client.group("g").openSession().join().propose(Payload.EMPTY).join();
                    }
                },
                RaftClient.class);
        // A disconnected subscriber may return. A session that was closed through another host
        // is remembered on this one until its timeout, or until its client nears the limit.
        keeps(SUBSCRIBER_POSITIONS, "ClientQuota.sessionDeadlines");
        heavy(
                "host with a server and a client",
                (on, name) -> {
                    try (HeldPorts ports = new HeldPorts()) {
                        String peer = ports.next("solo");
                        ports.letHostsListen();
                        try (RaftHost host = on.host("solo", peer).start();
                                ClientServer server = Deployment.serve(host);
                                RaftClient client = on.client().seeds(server.address()).build()) {
                            host.open(name, new Publisher()).awaitReady().join();
                            client.group(name).propose(Payload.of(name)).join();
                        }
                    }
                },
                RaftHost.class,
                HeldPorts.class,
                Transport.class,
                NettyTransport.class,
                LogStore.class,
                Disk.File.class,
                EventLoop.class);
        heavy(
                "client server of a running host",
                (on, name) -> Deployment.serve(on.second).close(),
                ClientServer.class);
        heavy(
                "admin server",
                (on, name) -> {
                    try (AdminServer admin =
                            AdminServer.builder().listen("127.0.0.1:0").start(on.first)) {
                        var request =
                                (HttpURLConnection)
                                        URI.create(admin.url() + "/metrics")
                                                .toURL()
                                                .openConnection();
                        request.setRequestProperty("Connection", "close");
                        try (InputStream body = request.getInputStream()) {
                            assertThat(body.readAllBytes()).isNotEmpty();
                        }
                    }
                },
                AdminServer.class);
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        heavy(
                "metrics",
                (on, name) -> {
                    try (MicrometerMetrics metrics =
                            MicrometerMetrics.builder(registry, name).build()) {
                        metrics.bind(on.first);
                        metrics.groupOpened(on.leader.id());
                    }
                    assertThat(registry.getMeters()).isEmpty();
                },
                MicrometerMetrics.class);
        heavy(
                "test cluster",
                (on, name) -> {
                    try (RaftCluster cluster = RaftCluster.real(1)) {
                        cluster.open(name, Publisher::new).onLeader().propose(Payload.EMPTY).join();
                    }
                },
                RaftCluster.class);
        heavy(
                "RocksDB store",
                (on, name) -> {
                    try (Rows store = new Rows(on.directory.resolve("rocksdb-" + name))) {
                        store.open();
                        store.commit(List.of());
                        store.snapshot().close();
                    }
                },
                RocksStateMachine.class);
        heavy(
                "wrapped RocksDB store",
                (on, name) -> {
                    Path directory = on.directory.resolve("wrapped-" + name);
                    try (Wrapper store = new Wrapper(new Rows(directory))) {
                        store.open();
                        store.commit(List.of());
                    }
                },
                ForwardingStateMachine.class);
    }

    private static final class Wrapper extends ForwardingStateMachine
            implements CheckpointStateMachine {
        Wrapper(Rows store) {
            super(store);
        }
    }

    private static final class Rows extends RocksStateMachine<Payload, Payload, Payload> {
        Rows(Path directory) {
            super(RocksStateMachine.RAW, directory);
        }

        @Override
        protected Payload apply(Payload command, Transaction transaction) {
            return command;
        }

        @Override
        protected Payload read(Payload query, ReadView view) {
            return query;
        }
    }

    private static void end(Subscription subscription) {
        subscription.close();
        subscription.ended().join();
    }

    /** Cancels a call after the group has received it. */
    private static void cancel(RaftGroup group, CompletableFuture<?> call) {
        group.report().exceptionally(timeout -> null).join();
        call.cancel(false);
    }

    private static void timeOut(GroupClient group) {
        List.of(group.propose(Payload.EMPTY), group.read(Payload.EMPTY), group.openSession())
                .forEach(Kinds::fails);
    }

    private static void fails(CompletableFuture<?> call) {
        assertThatThrownBy(call::join).hasCauseInstanceOf(RaftException.class);
    }

    private void onGroups(String name, Use<GroupClient> use, Class<?>... covers) {
        onEach(
                name,
                Map.of(
                        "leader",
                        on -> on.leader,
                        "follower",
                        on -> on.follower,
                        "remote",
                        on -> on.client.group("g")),
                use,
                covers);
    }

    private void onCoordination(String name, Use<Coordination> use, Class<?>... covers) {
        onEach(name, Map.of("local", on -> on.local, "remote", on -> on.remote), use, covers);
    }

    private <T> void onEach(
            String name,
            Map<String, Function<Deployment, T>> targets,
            Use<T> use,
            Class<?>... covers) {
        new TreeMap<>(targets)
                .forEach(
                        (where, target) ->
                                cheap(
                                        name + ", " + where,
                                        (on, each) -> use.run(target.apply(on), each),
                                        covers));
    }

    /** Declares the fields in which the latest kind leaves something. */
    private void keeps(String... fields) {
        kinds.add(kinds.remove(kinds.size() - 1).keeping(fields));
    }

    private void cheap(String name, Kind.Cycle cycle, Class<?>... covers) {
        kinds.add(new Kind(name, false, List.of(covers), Set.of(), cycle));
    }

    private void heavy(String name, Kind.Cycle cycle, Class<?>... covers) {
        kinds.add(new Kind(name, true, List.of(covers), Set.of(), cycle));
    }
}
