package dev.lockstep.raft.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.lockstep.raft.client.Authorizer;
import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.client.MapScan;
import dev.lockstep.raft.coordination.inspect.LeaseInfo;
import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.KeyValue;
import dev.lockstep.raft.coordination.map.Listing;
import dev.lockstep.raft.coordination.map.MapChange;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.coordination.state.InspectionFormat;
import dev.lockstep.raft.coordination.state.data.MapFormat;
import dev.lockstep.raft.coordination.state.lease.LeaseTable;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.AccessPolicy;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.storage.FileStorage;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Remote clients with policies, whose token is their name. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RestrictedClientTest {
    private static final Duration TTL = Duration.ofHours(1);
    private static final Map<String, AccessPolicy> POLICIES =
            Map.of(
                    "reader",
                    CoordinationPolicy.readOnly(),
                    "orders",
                    CoordinationPolicy.builder("orders").writeKeys("m", "o/").use("o/").build(),
                    "operator",
                    CoordinationPolicy.builder("operator").inspect().revokeLeases().build(),
                    "working operator",
                    CoordinationPolicy.builder("a").inspect().revokeLeases().use("o/").build(),
                    "inspector",
                    CoordinationPolicy.builder("b").inspect().use("o/").build());

    @TempDir Path directory;
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private final Map<String, AccessPolicy> policies = new ConcurrentHashMap<>(POLICIES);
    private Coordination member;
    private ClientServer server;

    @BeforeEach
    void start() throws IOException {
        RaftHost host =
                RaftHost.builder()
                        .cluster("test")
                        .node("n1")
                        .peers("n1=h:1")
                        .storage(FileStorage.in(directory).withSegmentBytes(1 << 20))
                        .transport(new RestoredGroupTest.NoNetwork())
                        .start();
        opened.push(host);
        member = Coordination.builder().leaseTtl(TTL).open(host);
        opened.push(member);
        Authorizer byToken =
                Authorizer.byPolicy((client, group) -> policies.get(client.token().orElseThrow()));
        server = ClientServer.builder().listen("127.0.0.1:0").authorizer(byToken).start(host);
        opened.push(server);
        member.map("m").put("secret", "1");
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    @Test
    void refusedDeletionNamesTheDeletionAndTheRightThatItNeeds() {
        member.atomicLong("other/a").set(1);
        Inspector orders = connect("orders").inspector();
        assertDenied(() -> orders.deleteLatches("other/", "", 10).join());
        assertThatThrownBy(() -> orders.deleteAtomicLongs("other/", "", 10).join())
                .hasMessageContainingAll("no atomic longs were deleted", "needs use", "'other/'");
        assertThat(member.atomicLong("other/a").get()).isEqualTo(1);
    }

    @Test
    void leasesAreListedByOwnerForClientsThatMayInspect() {
        Coordination orders = connect("orders");
        long first = orders.lease(TTL).id();
        connect("inspector").lease(TTL);
        long second = orders.lease(TTL).id();
        Inspector operator = connect("operator").inspector();

        var page = operator.leasesOf("orders", 0, 1).join();
        assertThat(page.items()).extracting(LeaseInfo::id).containsExactly(first);
        assertThat(page.more()).isTrue();
        page = operator.leasesOf("orders", first, 1).join();
        assertThat(page.items()).extracting(LeaseInfo::id).containsExactly(second);
        assertThat(page.more()).isFalse();
        assertDenied(() -> orders.inspector().leasesOf("b", 0, 1).join());
    }

    @Test
    void readOnlyClientReadsAndWatchesWithoutASession() {
        Coordination reader = connect("reader");
        DistributedMap map = reader.map("m");
        var changed = new CompletableFuture<MapChange>();
        var unused = map.watch("", map.list("").revision(), changed::complete);
        var elected = new CompletableFuture<Object>();
        opened.push(reader.election("e").observe(leader -> leader.ifPresent(elected::complete)));
        member.map("m").put("secret", "2");
        member.election("e").campaign("member").join();

        assertThat(changed.join().puts()).extracting(KeyValue::text).containsExactly("2");
        assertThat(elected.join()).asString().contains("member");
        assertThat(reader.lock("a").isLocked()).isFalse();
        assertThat(reader.atomicLong("a").get()).isZero();
        member.countDownLatch("l").trySetCount(1);
        CompletableFuture<Void> open = reader.countDownLatch("l").awaitAsync();
        assertDenied(() -> reader.countDownLatch("l").countDown());
        assertThat(open).isNotDone();
        member.countDownLatch("l").countDown();
        open.join();
        assertDenied(() -> map.put("k", "v"));
        assertDenied(() -> reader.lease(TTL));
        assertDenied(() -> reader.lock("a").lock());
        assertDenied(() -> reader.group().openSession().join());
        assertDenied(() -> read(reader, InspectionFormat.leases(0, 1)));
    }

    @Test
    void readOnlyClientCannotAppendATransactionWithoutWrites() {
        GroupClient reader = connect("reader").group();
        for (Transaction transaction :
                List.of(
                        Transaction.of(),
                        Transaction.when(Compare.exists("secret")),
                        Transaction.when(Compare.lockHeld("a", 1)))) {
            Payload command = MapFormat.commit("m", transaction);
            assertDenied(() -> reader.propose(command).join());
            assertDenied(() -> reader.proposeUrgent(command).join());
        }
    }

    @Test
    void clientIsConfinedToItsKeys() {
        Coordination orders = connect("orders");
        DistributedMap map = orders.map("m");
        long revision = map.put("o/1", "v");
        Write own = Write.put("o/2", "v");
        Transaction ifOwn = Transaction.when(Compare.exists("o/1")).then(own);

        assertDenied(() -> map.get("secret"));
        assertDenied(() -> map.list("o"));
        assertDenied(() -> map.watch("", revision, change -> {}).ended().join());
        assertDenied(() -> orders.group().nextEvents("", 0).join());
        assertDenied(() -> orders.map("mo").put("o/1", "v"));
        assertDenied(() -> map.commit(Transaction.when(Compare.value("secret", "1")).then(own)));
        assertDenied(() -> map.commit(ifOwn.otherwise(Write.delete("secret"))));
        assertDenied(() -> map.commit(Transaction.of(Write.deletePrefix("o"))));
        assertThat(map.page("o/", "a", 9).entries()).extracting(KeyValue::key).containsOnly("o/1");

        var denied = map.commitAsync(Transaction.of(Write.delete("secret")));
        assertThat(map.commitAsync(ifOwn).join().succeeded()).as("the session's next").isTrue();
        assertDenied(denied::join);

        var changed = new CompletableFuture<MapChange>();
        var unused = map.watch("o/", map.list("o/").revision(), changed::complete);
        member.map("m").commit(Transaction.of(Write.put("secret", "2"), own));
        assertThat(changed.join().puts()).extracting(KeyValue::key).containsExactly("o/2");
    }

    @Test
    @Tag("slow")
    void listingOfSeveralPagesNeedsOnlyItsPrefix() {
        for (String key : List.of("o/1", "o/2", "o/3")) {
            member.map("m").put(key, Payload.wrap(new byte[200_000]));
        }
        GroupClient group = connect("orders").group();
        GroupClient changing =
                (GroupClient)
                        Proxy.newProxyInstance(
                                getClass().getClassLoader(),
                                new Class<?>[] {GroupClient.class},
                                (proxy, method, arguments) -> {
                                    if (method.getName().equals("readStamped")) {
                                        member.map("m").put("secret", "2");
                                    }
                                    return method.invoke(group, arguments);
                                });
        Connection connection = new Connection(group, Clock.SYSTEM, null);
        opened.push(connection::stopLoops);
        Listing listing = MapScan.list(connection, changing, "m", "o/").join();
        assertThat(listing.entries()).hasSize(3);
    }

    @Test
    void clientUsesItsOwnLocksAndLeasesOnly() {
        Coordination orders = connect("orders");
        Lease foreign = member.lease(TTL);
        member.map("m").put("leased", "v", foreign);
        Permit first = member.lock("o/a").acquireAsync().join();
        CompletableFuture<Permit> next = orders.lock("o/a").acquireAsync();
        first.releaseAsync().join();
        next.join().releaseAsync().join();
        assertThat(member.lock("o/a").isLocked()).isFalse();
        assertDenied(() -> orders.lock("b").lock());
        assertDenied(() -> orders.atomicLong("b").get());

        assertThat(orders.rateLimiter("o/r", 1, 1, TTL).tryAcquire()).isTrue();
        assertDenied(() -> orders.rateLimiter("b", 1, 1, TTL).tryAcquire());
        opened.push(orders.map("m").register("o/instance", "address", TTL));

        Lease own = orders.lease(TTL);
        orders.map("m").put("o/1", "v", own);
        own.revokeAsync().join();
        assertThat(member.map("m").get("o/1")).isEmpty();

        assertThatThrownBy(() -> orders.map("m").put("o/1", "v", foreign))
                .hasMessageContaining("lease " + foreign.id());
        orders.group().propose(LeaseTable.revoke(List.of(foreign.id()))).join();
        assertThat(member.map("m").get("leased")).isPresent();
        assertDenied(() -> orders.group().propose(InspectionFormat.revoke(foreign.id())).join());

        Coordination operator = connect("operator");
        assertThat(read(operator, InspectionFormat.lease(foreign.id())).size()).isPositive();
        operator.group().propose(InspectionFormat.revoke(foreign.id())).join();
        assertDenied(() -> operator.map("m").get("secret"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"operator", "working operator"})
    void rightToRevokeEndsAnotherClientsLeaseAtOnce(String client) {
        Lease foreign = member.lease(TTL);
        member.map("m").put("leased", "v", foreign);

        Inspector inspector = Inspector.of(connect(client).group());
        assertThat(inspector.forceRevokeLease(foreign.id()).join()).isTrue();
        assertThat(member.map("m").get("leased")).isEmpty();
    }

    @Test
    void forcedRevocationWithoutTheRightIsDenied() {
        Lease foreign = member.lease(TTL);
        Inspector inspector = Inspector.of(connect("inspector").group());

        assertDenied(() -> inspector.forceRevokeLease(foreign.id()).join());
        assertThat(inspector.lease(foreign.id()).join()).isPresent();
    }

    @Test
    @Tag("slow")
    void narrowedClientLosesOnlyTheWatchesThatItMayNoLongerHave() {
        policies.put("app", CoordinationPolicy.readOnly());
        DistributedMap map = connect("app").map("m");
        var secrets = new LinkedBlockingQueue<MapChange>();
        var own = new CompletableFuture<MapChange>();
        long revision = map.list("").revision();
        var secret = map.watch("secret", revision, secrets::add);
        var unused = map.watch("o/", revision, own::complete);
        map.get("secret"); // follows the watches' requests on the connection

        policies.put("app", CoordinationPolicy.builder("app").readKeys("m", "o/").build());
        member.map("m").commit(Transaction.of(Write.put("secret", "2"), Write.put("o/1", "v")));

        assertThat(own.join().puts()).extracting(KeyValue::key).containsExactly("o/1");
        assertDenied(() -> secret.ended().join());
        assertThat(secrets).isEmpty();
    }

    @Test
    void clientWithoutAPolicyIsDenied() {
        assertDenied(() -> connect("unknown").map("m").get("secret"));
    }

    @Test
    void denialNamesTheMissingRightAndIsLogged() {
        List<String> log = capture("dev.lockstep.raft.client");
        Coordination orders = connect("orders");
        String missing = "lacks writeKeys for 'a\\u000ab' in map 'm'";
        assertThatThrownBy(() -> orders.map("m").put("a\nb", "v")).hasMessageContaining(missing);
        assertThat(log).anyMatch(line -> line.contains(missing));
        assertThatThrownBy(() -> orders.map("m").get("secret"))
                .hasMessageContaining("lacks readKeys for 'secret'");
        assertThatThrownBy(() -> orders.lock("x").lock()).hasMessageContaining("lacks use for 'x'");
    }

    @Test
    @Tag("slow")
    void revocationsAreLoggedByCallerHostAndHolder() {
        List<String> log = capture("dev.lockstep.raft");
        Inspector inspector = Inspector.of(connect("operator").group());
        long forced = member.lease(TTL).id();
        inspector.forceRevokeLease(forced).join();
        Lease lease = member.lease(Duration.ofSeconds(5));
        inspector.revokeLease(lease.id()).join();
        lease.lost().join();
        member.lease(Duration.ofMinutes(1)).close();

        assertThat(log)
                .anyMatch(
                        line ->
                                line.matches(
                                        "Client .*127.0.0.1.* revocation of lease "
                                                + lease.id()
                                                + " .*"))
                .anyMatch(line -> line.startsWith("Client ") && line.contains("[" + forced + "]"))
                .anyMatch(
                        line -> line.startsWith("This process") && line.contains("lease " + forced))
                .anyMatch(line -> line.startsWith("Lost lease " + lease.id()));
    }

    @Test
    void nullCursorIsExplained() {
        assertThatThrownBy(() -> member.inspector().maps(null, 10))
                .hasMessageContaining("pass an empty string");
    }

    private List<String> capture(String name) {
        List<String> lines = new CopyOnWriteArrayList<>();
        var appender =
                new AppenderBase<ILoggingEvent>() {
                    @Override
                    protected void append(ILoggingEvent event) {
                        lines.add(event.getFormattedMessage());
                    }
                };
        Logger logger = (Logger) LoggerFactory.getLogger(name);
        Level before = logger.getLevel();
        appender.start();
        logger.setLevel(Level.INFO);
        logger.addAppender(appender);
        opened.push(
                () -> {
                    logger.detachAppender(appender);
                    logger.setLevel(before);
                });
        return lines;
    }

    private static Payload read(Coordination client, Payload query) {
        return client.group().read(query, ReadLevel.LINEARIZABLE).join();
    }

    private Coordination connect(String token) {
        RaftClient client =
                RaftClient.builder().cluster("test").seeds(server.address()).token(token).build();
        opened.push(client);
        Coordination coordination =
                Coordination.builder()
                        .leaseTtl(TTL)
                        .connect(client.group(Coordination.DEFAULT_GROUP));
        opened.push(coordination);
        return coordination;
    }

    private static void assertDenied(ThrowingCallable call) {
        assertThatThrownBy(call)
                .hasMessageContaining("is not authorized")
                .extracting(failure -> ((NotDone) RaftException.in(failure)).reason())
                .isEqualTo(NotDone.Reason.REFUSED);
    }
}
