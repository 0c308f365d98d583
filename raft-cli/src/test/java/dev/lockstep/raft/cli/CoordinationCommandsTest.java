package dev.lockstep.raft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.CoordinationPolicy;
import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.coordination.Lease;
import dev.lockstep.raft.coordination.inspect.LeaseInfo;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Inspects a real coordination group through the admin API. */
@Tag("slow")
@Timeout(120)
class CoordinationCommandsTest {
    private static final String TOKEN = "a-long-enough-test-token";
    private static final String HOSTILE = "a&b#%2C+@; \u001b[2J\n\u202e";
    private static final String ESCAPED = "a&b#%2C+@; \\u001b[2J\\u000a\\u202e";
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final ConditionFactory SOON = await().atMost(LIMIT);

    @AutoClose private final HeldPorts ports = new HeldPorts();
    private final Map<String, RaftHost> hosts = new TreeMap<>();
    private final Map<String, Coordination> members = new TreeMap<>();
    private final Map<String, String> environment =
            new HashMap<>(Map.of("LOCKSTEPCTL_TOKEN", TOKEN));
    private final Logger auditLogger =
            (Logger) LoggerFactory.getLogger("dev.lockstep.raft.admin.audit");
    private final List<String> audit = new CopyOnWriteArrayList<>();
    private final AppenderBase<ILoggingEvent> appender =
            new AppenderBase<>() {
                @Override
                protected void append(ILoggingEvent event) {
                    audit.add(event.getFormattedMessage());
                }
            };
    private Coordination coordination;
    @TempDir Path directory;

    @BeforeEach
    void captureAuditLog() {
        appender.start();
        auditLogger.setLevel(Level.INFO);
        auditLogger.addAppender(appender);
    }

    @AfterEach
    void stopAll() throws IOException {
        auditLogger.detachAppender(appender);
        auditLogger.setLevel(null);
        members.values().stream()
                .map(Coordination::closeAsync)
                .toList()
                .forEach(CompletableFuture::join);
        for (RaftHost host : hosts.values()) {
            host.close();
        }
    }

    @Test
    void locksShowHolderTokenAndWaiters() throws IOException {
        start("n1");
        FencedLock lock = coordination.lock(HOSTILE);
        lock.lock();
        String token = Long.toString(lock.token());
        try (Coordination other =
                Coordination.builder().clientName("worker-7").connect(coordination.group())) {
            var unusedWaiter =
                    CompletableFuture.runAsync(
                            other.lock(HOSTILE)::lock, task -> new Thread(task).start());
            SOON.untilAsserted(
                    () ->
                            run("locks show", HOSTILE)
                                    .prints("1 holder, 1 waiter", token, "waits  worker-7"));
            assertThat(run("locks list").prints(ESCAPED, "n1", token).out()).hasLineCount(2);
            JsonObject listed =
                    run("--json locks list")
                            .json()
                            .getAsJsonArray("locks")
                            .get(0)
                            .getAsJsonObject();
            assertThat(listed.get("name").getAsString()).isEqualTo(HOSTILE);
            assertThat(listed.get("holders").toString()).contains("\"token\":\"" + token + "\"");
            run("leases list").prints("n1", "worker-7", "active");
        }
        run("locks show absent").prints("no holder");
        run("locks list --kind door").fails(2, "--kind");
        run("locks list --after !").fails(3, "previous page");
    }

    @Test
    void pagesCoverEveryKindOnce() throws IOException {
        start("n1");
        coordination.lock("a").lock();
        coordination.lock("b\ud800").lock(); // UTF-8 cannot encode this name
        coordination.lock("c").lock();
        var unusedLeader = coordination.election("e").campaign("host-1").join();
        for (int limit = 1; limit <= 4; limit++) {
            List<String> names = new ArrayList<>();
            JsonElement next = null;
            do {
                JsonObject page =
                        run("--json locks list --limit "
                                        + limit
                                        + (next == null ? "" : " --after " + next.getAsString()))
                                .json();
                assertThat(page.getAsJsonArray("locks")).isNotEmpty();
                page.getAsJsonArray("locks")
                        .forEach(
                                each ->
                                        names.add(
                                                each.getAsJsonObject().get("name").getAsString()));
                next = page.get("next");
            } while (!next.isJsonNull());
            assertThat(names).containsExactly("a", "b?", "c", "e");
        }
        assertThat(run("locks list --kind election").prints("(as host-1)").out()).hasLineCount(2);
        run("locks list --limit 1").fails(0, "cut off after 1 row");
    }

    @Test
    void revocationIsAuthorizedConfirmedAndAudited() throws IOException {
        start("n1");
        Lease lease = coordination.lease(Duration.ofHours(1));
        coordination.map("services").put("api", "up", lease);
        JsonElement id = run("--json map get services api").json().get("lease");
        assertThat(id.toString())
                .as("a string, which jq does not round")
                .isEqualTo("\"" + lease.id() + "\"");
        String revoke = "leases revoke " + id.getAsString();
        audit.clear();

        Run.of(Map.of("LOCKSTEPCTL_ENDPOINTS", endpoint("n1")), revoke + " --yes")
                .fails(5, "needs credentials");
        assertThat(audit)
                .singleElement()
                .asString()
                .contains("/v1/leases/revoke", "\"" + lease.id() + "\"", "refused with 401");
        answering("no\n", revoke).fails(3, "of n1", "not confirmed");
        answering("", revoke).fails(3, "--yes");
        run("leases revoke --yes " + Long.MAX_VALUE).fails(3, "no lease " + Long.MAX_VALUE);
        run("leases list").prints("active");

        answering("yes\n", revoke).prints("ends after its TTL of 3600s");
        run("leases list").prints("revoked");
        assertThat(coordination.map("services").get("api")).isPresent();
        run(revoke + " --force --yes").prints("has ended");
        assertThat(coordination.map("services").get("api")).isEmpty();
        assertThat(audit.get(audit.size() - 1))
                .contains("by token", "\"force\":true", ": 200 ", "\"client\":\"n1\"");
    }

    @Test
    void oneLockIsRevokedByItsToken() throws IOException {
        start("n1");
        var kept = coordination.lock("job").acquireAsync().join();
        var permit = coordination.semaphore("job", 2).acquireAsync(1).join();
        String revoke = "locks revoke job " + permit.token();
        Run.of(Map.of("LOCKSTEPCTL_ENDPOINTS", endpoint("n1")), revoke + " --yes");
        SOON.until(() -> audit.toString().contains("refused with 401"));
        answering("no\n", revoke).fails(3, "not confirmed");
        run("locks revoke --yes other " + permit.token()).fails(3, "no holder");
        assertThat(permit.isHeld()).isTrue();
        answering("yes\n", revoke).prints("has released 'job'");
        assertThat(permit.isHeld()).isFalse();
        run(revoke + " --yes").fails(3, "no holder");
        assertThat(kept.isHeld()).isTrue();
    }

    @Test
    void leasesAreRevokedByTheOwnerThatResourcesShows() throws IOException {
        start("n1");
        long first = grantTo("greedy");
        grantTo("greedy");
        grantTo("greedy");
        long kept = grantTo("nice");
        long unowned = coordination.lease(Duration.ofHours(1)).id();
        String hash = "#370aed697dc503ae"; // no client has told this host the name
        run("resources").prints("client " + hash);
        assertThat(run("leases list --owner", hash).out()).hasLineCount(4);

        run("leases revoke --yes").fails(2, "either a LEASE or --owner");
        run("leases revoke --yes --owner nice " + kept).fails(2, "either a LEASE or --owner");
        run("leases revoke --yes --owner gredy").fails(3, "no lease of owner 'gredy'");
        answering("no\n", "leases revoke --owner greedy").fails(3, "3 leases", "not confirmed");
        run("leases revoke --yes --owner greedy").prints("revoked 3 leases");
        assertThat(run("leases list --owner greedy").out()).doesNotContain("active");

        InputStream endsALeaseAndConfirms =
                new ByteArrayInputStream("yes\n".getBytes(UTF_8)) {
                    @Override
                    public synchronized int read(byte[] bytes, int offset, int length) {
                        coordination.inspector().forceRevokeLease(first).join();
                        return super.read(bytes, offset, length);
                    }
                };
        answering(endsALeaseAndConfirms, "leases revoke --force --owner " + hash)
                .prints("ended 3 leases");
        assertThat(coordination.inspector().leases(0, 10).join().items())
                .extracting(LeaseInfo::id, LeaseInfo::revoked)
                .containsExactly(tuple(kept, false), tuple(unowned, false));
    }

    /** Grants a lease of one hour as the client server does for a client with a policy. */
    private long grantTo(String owner) {
        byte[] grant =
                ByteBuffer.allocate(10).put((byte) 1).put((byte) 1).putLong(3_600_000).array();
        Payload admitted =
                CoordinationPolicy.builder(owner).use("").build().admit(Payload.wrap(grant));
        return coordination.group().propose(admitted).join().from(1).asLong();
    }

    @Test
    void latchesAndAtomicLongsAreListedAndDeleted() throws IOException {
        start("n1");
        IntStream.range(0, 501) // more than one request deletes
                .mapToObj(i -> coordination.countDownLatch("job/" + i).trySetCountAsync(8))
                .toList()
                .forEach(CompletableFuture::join);
        coordination.countDownLatch(HOSTILE).trySetCount(3);
        coordination.atomicLong("job/a").set(Long.MIN_VALUE);
        coordination.atomicLong("kept").set(7);

        assertThat(run("latches list job/").out()).hasLineCount(502);
        assertThat(run("latches list", HOSTILE).prints(ESCAPED).out()).hasLineCount(2);
        run("--json atomic-longs list job/").prints("\"" + Long.MIN_VALUE + "\"");
        Map<String, String> anonymous = Map.of("LOCKSTEPCTL_ENDPOINTS", endpoint("n1"));
        for (String command :
                List.of(
                        "locks list",
                        "leases list",
                        "latches list",
                        "atomic-longs list",
                        "atomic-longs delete kept --yes",
                        "latches delete job/1 --yes")) {
            Run.of(anonymous, command).fails(5, "needs credentials");
        }
        run("latches delete --yes").fails(2, "NAME or --prefix");
        answering("no\n", "latches delete --prefix job/").fails(3, "not confirmed");

        run("latches delete --prefix job/ --yes").prints("deleted 501 latches");
        run("latches delete --yes", HOSTILE).prints("deleted 1 latch");
        run("latches delete --yes absent").prints("deleted 0 latches");
        run("atomic-longs delete --prefix job/ --yes").prints("deleted 1 atomic long");
        assertThat(coordination.atomicLong("kept").get()).isEqualTo(7);
        run("resources").prints("coordination/locks/data");
        run("atomic-longs delete kept --yes").prints("deleted 1 atomic long");
        assertThat(coordination.quotas().get("data").usedBytes()).isZero();
    }

    @Test
    void keysAreSetAndTheirValuesAreNotAudited() throws IOException {
        start("n1");
        DistributedMap map = coordination.map("m");
        try (LoggedLines audit = new LoggedLines("dev.lockstep.raft.admin.audit")) {
            run("map put m password hunter2 --revision 0").prints("set 'password' at revision");
            assertThat(audit.messages())
                    .anyMatch(line -> line.contains("password"))
                    .noneMatch(line -> line.contains("hunter2"));
        }
        run("map put m password other --revision 0").fails(3, "another revision");
        assertThat(map.get("password").orElseThrow().text()).isEqualTo("hunter2");

        run("map put m binary AAE= --base64").prints("set 'binary'");
        run("map get m binary").prints("base64:AAE=");
        run("map put m binary not*base64 --base64").fails(3, "base64");
    }

    @Test
    void keysAreDeletedByNamePrefixOrEndTime() throws IOException {
        start("n1");
        DistributedMap map = coordination.map("shedlock");
        IntStream.range(0, 1001)
                .mapToObj(i -> Transaction.of(Write.put("file/" + i, Instant.EPOCH.toString())))
                .map(map::commitAsync)
                .toList()
                .forEach(CompletableFuture::join);
        long former = map.put("held", Instant.EPOCH.toString());
        long current = map.put("held", Instant.MAX.toString());
        map.put("file/text", "not a time");
        map.put(HOSTILE, "");

        run("map delete shedlock --yes").fails(2, "KEY or --prefix");
        run("map delete shedlock held --prefix h --yes").fails(2, "KEY or --prefix");
        run("map delete shedlock --ended --revision 1 --yes").fails(2, "needs a KEY");
        answering("no\n", "map delete shedlock --ended").fails(3, "not confirmed");
        run("map delete shedlock --ended --yes").prints("deleted 1001 keys");
        run("map delete shedlock held --ended --yes").prints("deleted 0 keys");
        run("map delete shedlock held --yes --revision " + former).fails(3, "has changed");
        run("map delete shedlock --prefix file/ --yes").prints("deleted 1 key");
        assertThat(map.list("").texts()).containsOnlyKeys("held", HOSTILE);

        run("map delete shedlock held --yes --revision " + current).prints("deleted 1 key");
        run("map delete shedlock held --yes").prints("deleted 0 keys");
        run("map delete shedlock --yes", HOSTILE).prints("deleted 1 key");
        assertThat(coordination.quotas().get("data").usedBytes()).isZero();
    }

    @Test
    void argumentsStayTextBesideAFileOfThatName() throws IOException {
        start("n1");
        String word = "@" + Files.writeString(directory.resolve("ann"), "other");
        DistributedMap map = coordination.map("m");
        map.put("other", "kept");

        run("map put m value", word).prints("set 'value'");
        run("map put m", "@" + word, "@@twice").prints("set '@@");
        assertThat(map.get("value").orElseThrow().text()).isEqualTo(word);
        assertThat(map.get("@" + word).orElseThrow().text()).isEqualTo("@@twice");
        run("map delete m --yes", word).prints("deleted 0 keys");
        run("map delete m --yes --prefix", "@@").prints("deleted 1 key");
        assertThat(map.list("").texts()).containsOnlyKeys("other", "value");
    }

    @Test
    void deletingEverythingTakesAll() throws Exception {
        start("n1");
        DistributedMap map = coordination.map("m");
        map.put("a", Instant.EPOCH.toString());
        map.put("b", "two");
        coordination.atomicLong("a").set(1);
        coordination.atomicLong("b").set(2);
        coordination.countDownLatch("a").trySetCount(1);

        for (String delete : List.of("map delete m", "latches delete", "atomic-longs delete")) {
            run(delete + " --yes --prefix", "").fails(2, "use --all");
            run(delete + " --yes --prefix=").fails(2, "use --all");
            run(delete + " --yes --all --prefix a").fails(2, "give either");
            run(delete + " --yes --all a").fails(2, "give either");
            answering("no\n", delete + " --all").fails(3, "not confirmed");
        }
        run("map delete m --yes --ended --prefix", "").fails(2, "use --all");
        run("leases revoke --yes --owner", "").fails(3, "");
        run("backup", "").fails(2, "the path is empty");
        run("storage drop-group --group g --yes", "").fails(2, "the path is empty");

        for (String path : List.of("map", "latches", "atomic-longs")) {
            String target = path.equals("map") ? "{\"map\":\"m\"," : "{";
            assertThat(post(path, target + "\"prefix\":\"\"}")).contains("the prefix is empty");
            assertThat(post(path, target + "\"all\":false}")).contains("give either");
            assertThat(post(path, target + "\"all\":true,\"prefix\":\"a\"}"))
                    .contains("give either");
        }
        for (ThrowingCallable delete :
                List.<ThrowingCallable>of(
                        () -> new Write.DeletePrefix("", 0),
                        () -> new Write.DeletePrefix("", 1),
                        () -> map.deletePrefix(""),
                        () -> map.deletePrefix("", 1),
                        () -> Write.deletePrefix(""),
                        () -> coordination.inspector().deleteLatches("", "", 1).join(),
                        () -> coordination.inspector().deleteAtomicLongs("", "", 1).join())) {
            assertThatIllegalArgumentException()
                    .isThrownBy(delete)
                    .withMessageContaining("deleteAll");
        }
        DistributedMap other = coordination.map("other");
        List.of("a", "b", "c").forEach(key -> other.put(key, ""));
        assertThat(other.deleteAll(1)).isOne();
        assertThat(other.deleteAll()).isEqualTo(2);

        run("map delete m --yes --all --ended").prints("deleted 1 key");
        run("map delete m --yes --all").prints("deleted 1 key");
        run("latches delete --yes --all").prints("deleted 1 latch");
        run("atomic-longs delete --yes --all").prints("deleted 2 atomic longs");
    }

    /** Sends a deletion that the command would not send, and returns the response's body. */
    private String post(String kind, String json) throws IOException, InterruptedException {
        String endpoint = environment.get("LOCKSTEPCTL_ENDPOINTS").replace("http://", "");
        HttpRequest request =
                HttpRequest.newBuilder(URI.create("http://" + endpoint + "/v1/" + kind + "/delete"))
                        .header("Authorization", "Bearer " + TOKEN)
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString(json))
                        .build();
        try (HttpClient client =
                HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).build()) {
            return client.send(request, HttpResponse.BodyHandlers.ofString()).body();
        }
    }

    @Test
    void keysNeedCredentialsAndValuesStayOutOfTheLog() throws IOException {
        start("n1");
        DistributedMap map = coordination.map("config");
        map.put("password", "swordfish");
        map.put("binary", Payload.wrap(new byte[] {(byte) 0xff, 0}));
        map.put(HOSTILE, "line\nline");
        for (int i = 0; i < 3; i++) {
            map.put("large/" + i, "x".repeat(200_000));
        }
        run("map list").prints("config  6");
        run("map get config password").prints("swordfish");
        run("map get config binary").prints("base64:/wA=");
        assertThat(run("--json map get config", HOSTILE).json().get("value").getAsString())
                .isEqualTo("line\nline");
        assertThat(run("map list config").prints(ESCAPED, "swordfish", "large/2").out())
                .hasLineCount(7)
                .hasSizeLessThan(2000);
        assertThat(run("--json map list config pass --keys-only").out())
                .contains("password")
                .doesNotContain("swordfish", "binary");
        run("map get config", HOSTILE + "?").fails(3, "has no key '" + ESCAPED);
        run("map get config", "k".repeat(513)).fails(3, "limited to 512");
        assertThat(String.join("", audit))
                .contains("password")
                .doesNotContain("swordfish", "\n", "\u001b", "\u202e");

        environment.remove("LOCKSTEPCTL_TOKEN");
        for (String command :
                List.of("get config password", "list config --keys-only", "watch config")) {
            run("map " + command).fails(5, "needs credentials");
        }
    }

    @Test
    void watchHasNoGapOrDuplicateAcrossResponsesAndMembers() throws IOException {
        start("n1", "n2", "n3");
        DistributedMap map = members.get("n2").map("config");
        long start = map.put("other", "");
        List<Long> revisions = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            revisions.add(map.put("k/" + i, "x".repeat(100_000)));
            map.put("other", "");
        }
        CompletableFuture<Run> watch =
                CompletableFuture.supplyAsync(
                        () -> run("--json map watch config k/ --count 7 --after-revision " + start),
                        task -> new Thread(task).start());
        SOON.until(
                () ->
                        audit.stream()
                                        .filter(line -> line.startsWith("n1: POST /v1/map/watch"))
                                        .count()
                                >= 2);
        members.remove("n1");
        hosts.remove("n1").close();
        revisions.add(map.put("k/last", ""));

        assertThat(watch.join().prints("k/last").out().lines())
                .map(
                        line ->
                                JsonParser.parseString(line)
                                        .getAsJsonObject()
                                        .get("revision")
                                        .getAsLong())
                .isEqualTo(revisions);
        assertThat(watch.join().err())
                .containsSubsequence("may be stale", "resumed after revision");
        map.delete("k/0");
        run("map watch config k/ --count 1 --after-revision " + revisions.get(6))
                .prints(" delete k/0");
        run("map watch config --after-revision " + Long.MAX_VALUE)
                .fails(3, "after the current revision");
    }

    @Test
    void lostQuorumIsReportedWithoutWaitingForEachMember() throws IOException {
        start("n1", "n2");
        members.clear(); // closing them would close the group
        hosts.remove("n2").close();
        SOON.until(() -> hosts.get("n1").group("locks").status().leader() == null);
        run("locks list").fails(3, "group locks: there is no leader");
    }

    @Test
    void otherStateMachinesReceiveNoRequest() throws IOException {
        start("n1");
        AtomicInteger requests = new AtomicInteger();
        hosts.get("n1")
                .open("coordination", List.of(NodeId.of("n1")), new Counting(requests))
                .awaitReady()
                .join();
        for (String command :
                List.of("locks list", "leases revoke 1 --force --yes", "map get m k")) {
            run(command + " -g coordination").fails(3, "not a coordination group");
        }
        assertThat(requests).hasValue(0);
        run("locks list").prints("HOLDER");
        run("locks list -g absent").fails(3, "absent");
    }

    private void start(String... nodes) throws IOException {
        List<String> peers = new ArrayList<>();
        for (String node : nodes) {
            peers.add(ports.next(node));
        }
        ports.letHostsListen();
        for (int i = 0; i < nodes.length; i++) {
            RaftHost host =
                    RaftHost.builder()
                            .cluster("test")
                            .node(nodes[i])
                            .peers(String.join(",", peers))
                            .storage(
                                    FileStorage.in(directory.resolve(nodes[i]))
                                            .withSegmentBytes(4 << 20))
                            .transport(NettyTransport.plaintext())
                            .extension(AdminServer.builder().token(TOKEN).build())
                            .start();
            hosts.put(nodes[i], host);
            members.put(
                    nodes[i],
                    Coordination.builder()
                            .group("locks")
                            .leaseTtl(Duration.ofMinutes(5))
                            .open(host));
        }
        coordination = members.get(nodes[0]);
        environment.put(
                "LOCKSTEPCTL_ENDPOINTS",
                String.join(",", hosts.keySet().stream().map(this::endpoint).toList()));
        run("status --wait").prints("healthy");
    }

    private String endpoint(String node) {
        return hosts.get(node).extension(AdminServer.class).url();
    }

    private Run run(String words, Object... more) {
        return Run.of(environment, words, more);
    }

    private Run answering(String input, String words) {
        return answering(new ByteArrayInputStream(input.getBytes(UTF_8)), words);
    }

    private Run answering(InputStream input, String words) {
        InputStream original = System.in;
        System.setIn(input);
        try {
            return run(words);
        } finally {
            System.setIn(original);
        }
    }

    private record Counting(AtomicInteger requests) implements StateMachine {
        @Override
        public Payload apply(Command command) {
            return query(command.payload());
        }

        @Override
        public Payload query(Payload query) {
            requests.incrementAndGet();
            return Payload.EMPTY;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }
}
