package dev.lockstep.raft.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.QuotaUse;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks in a browser that the dashboard's figures and alarms stay true through restarts. */
@Tag("slow")
class DashboardFiguresTest {
    private static final ConditionFactory SOON =
            await().pollDelay(Duration.ZERO).atMost(Duration.ofSeconds(30));

    /** The election timeout of n1. The others wait far longer, so that it stays the leader. */
    private static final Duration LEADS = Duration.ofMillis(500);

    private static final Duration FOLLOWS = Duration.ofSeconds(5);

    private static BrowserTab tab;

    @AutoClose private final HeldPorts ports = new HeldPorts();
    @TempDir Path directory;
    private final Map<String, RaftHost> hosts = new TreeMap<>();
    private final AtomicLong usedBytes = new AtomicLong();
    private final CompletableFuture<Void> endOfTest = new CompletableFuture<>();
    private String peers;

    @BeforeAll
    static void startBrowser(@TempDir Path profile) throws IOException {
        tab = BrowserTab.startOrSkip(profile);
    }

    @AfterAll
    static void stopBrowser() {
        if (tab != null) {
            tab.close();
        }
    }

    @AfterEach
    void stopHosts() throws IOException {
        endOfTest.complete(null);
        for (String node : List.copyOf(hosts.keySet()).reversed()) {
            stop(node);
        }
    }

    @Test
    void fullQuotaSaysThatWritesAreRefused() throws IOException {
        usedBytes.set(90);
        startCluster("n1");
        view("n1");
        sees("#findings", "more than 80% of the data quota");
        assertThat(tab.text("#verdict")).doesNotContain("refused");

        usedBytes.set(140);
        sees("#verdict .bad", "Writes are refused");
        sees("#findings", "the data quota is full in group orders");
        quotaAndMemoryFiguresNeedNoMouse();
    }

    @Test
    void fullQuotaLeadsAlsoWhileAFollowerIsDown() throws IOException {
        startCluster("n1", "n2", "n3");
        usedBytes.set(140);
        stop("n3");
        view("n1");
        sees("#verdict strong", "Writes are refused");
        sees("#verdict", "the data quota is full", "Group orders still has a quorum. Start n3.");
        assertThat(tab.text("#verdict")).doesNotContain("still serves");
    }

    @Test
    void throughputIsUnknownWhileTheLeaderCannotBeAsked() throws IOException {
        startCluster("n1", "n2", "n3");
        view("n2");
        sees("#throughput", "entries/s");
        hosts.get("n1").extension(AdminServer.class).close();
        write(40);
        sees("#throughput", "– entries/s");
        // The line has ended: it no longer reaches the right edge, where the grid ends.
        assertThat(
                        tab.evaluate(
                                """
                                (([line, grid]) => line.x + line.width < grid.x + grid.width)(
                                  ['path', 'line'].map(tag => throughput.querySelector(tag).getBBox()))"""))
                .isEqualTo("true");
    }

    @Test
    void nodeThatRestartsAloneShowsNoPlaceholders() throws IOException {
        startCluster("n1", "n2", "n3");
        write(5);
        for (String node : List.of("n3", "n2", "n1")) {
            stop(node);
        }
        start("n1", FOLLOWS).open("orders", new Orders(false));
        view("n1");
        sees("#groups", "n1, n2, n3");
        sees("#detail", "commit index –");
        assertThat(tab.text("#groups [data-title=Commit], [data-title=Applied]")).matches("–(,–)+");

        // A replica reports this until it has loaded its state, which is too brief to poll.
        tab.intercept(
                "url => url",
                """
                text => JSON.stringify(JSON.parse(text, (key, value) => !value?.role ? value : {
                  ...value, role: 'FOUNDING', term: 0, members: undefined }))""");
        sees("#groups", "No leader\t–\t–\t–\t–\t–\t–\t–");
        sees("#detail", "Reported by n1 · term – · commit index –");
        assertThat(tab.text("#nodes [data-title=Role], #nodes [data-title=Term]"))
                .matches("–(,–)+");
    }

    @Test
    void missingLeaderIsAnAlarmOnlyIfTheNextPollConfirmsIt() throws IOException {
        startCluster("n1");
        view("n1");
        sees("#findings", "backup");
        // Each route's first response is from the middle of a leadership transfer.
        tab.evaluate(
                """
                (window.alarms = new Set(), window.polls = { cluster: 0, doctor: 0 }, window.lasts = false,
                  new MutationObserver(() => document.querySelectorAll('.bad').forEach(e => alarms.add(e.innerText)))
                    .observe(document.body, { subtree: true, childList: true }))""");
        tab.intercept(
                "url => url",
                """
                (text, url) => {
                  const json = JSON.parse(text);
                  if (url.startsWith('v1/cluster')) {
                    json.nodes[0].info.ready = Math.random() + 1;
                    if (polls.cluster++ === 0 || lasts) json.unavailableGroups = 1;
                  } else if (url.startsWith('v1/doctor') && (polls.doctor++ === 0 || lasts)) {
                    json.findings.push({ check: 'ready', severity: 'CRITICAL', nodes: [], message: 'no leader' });
                  }
                  return JSON.stringify(json);
                }""");
        SOON.until(() -> tab.evaluate("polls.cluster > 1 && polls.doctor > 1").equals("true"));
        assertThat(tab.evaluate("[...alarms]")).isEmpty();

        tab.evaluate("lasts = true");
        sees("#verdict .bad", "1 group without a confirmed quorum");
        sees("#findings", "Critical ready");
    }

    @Test
    void titleShowsTheStateAlsoInAHiddenTab() throws IOException {
        startCluster("n1");
        view("n1");
        sees("title", "Available, but tolerates no further failure · test");
        // The clock runs fast, so that the slower polls of a hidden tab are soon due.
        tab.evaluate(
                """
                (Object.defineProperty(document, 'hidden', { value: true }),
                  (now => Date.now = () => now() + 20 * performance.now())(Date.now))""");
        usedBytes.set(140);
        sees("title", "Writes are refused · test");
        stop("n1");
        sees("title", "Not responding · test");
    }

    @Test
    void failedRequestForFindingsSaysThatNoCheckRan() throws IOException {
        startCluster("n1");
        view("n1");
        sees("#findings", "backup");
        intercept("url => url.replace('doctor', 'missing')", "");
        sees("#findings", "No check ran. The request failed");
        sees("#verdict", "no check ran");
        sees("#nodes", "n1\tNot checked");
    }

    @Test
    void replayIsNoThroughput() throws IOException {
        startCluster("n1");
        write(3400);
        stop("n1");
        RaftHost host = start("n1", LEADS);
        view("n1");
        host.open("orders", new Orders(false));
        write(7);
        assertThat(SOON.until(this::peakThroughput, peak -> !peak.equals("0")))
                .matches("[0-8](\\.\\d+)?");
    }

    @Test
    void burstBetweenTwoPollsIsInTheChart() throws IOException {
        startCluster("n1");
        view("n1");
        // Each poll comes two seconds after the previous one, and only the earlier had writes.
        intercept(
                "url => url",
                """
                const number = window.second = (window.second ?? 2 ** 40) + 2;
                cluster.nodes[0].info.activity = { committedPerSecond: 0, recent: [
                  { number, committed: 0 },
                  { number: number - 1, committed: 500, commitP50Millis: 3, commitP99Millis: 9 },
                  { number: number - 2, committed: 0 }] };
                """);
        sees("#throughput", "250 entries/s");
        sees("#latency", "3 median", "9 p99");
    }

    @Test
    void deadAndEmptiedMembersHaveNoLag() throws IOException {
        startCluster("n1", "n2", "n3");
        view("n1");
        sees("#detail", "n3\tCaught up\tYes\tReplicating");
        stop("n3");
        // The next term begins without n3.
        hosts.get("n1").group("orders").transferLeadership(NodeId.of("n2")).join();
        sees("#detail", "Reported by n2");
        moveLeadershipToN1();
        sees("#detail", "n3\tUnreachable\tYes\tProbing");
        assertThat(tab.text("#detail")).contains("n3\tUnreachable\tYes\tProbing\t–\t–\t–");

        start("n3", FOLLOWS).open("orders", new Orders(false));
        sees("#detail", "n3\tCaught up\tYes\tReplicating");
        SOON.until(() -> lagOf(3).equals("0"));
        stopAndWipe("n3");
        start("n3", FOLLOWS).open("orders", new Orders(false));
        sees("#findings", "Critical AMNESIA on n3");
        sees("#detail", "n3\tNot confirmed\tYes\tProbing\t–\t–\t–");
        assertThat(lagOf(3)).isEqualTo("–");
    }

    @Test
    void restartedFollowerIsCriticalOnlyIfItStaysUnready() throws IOException {
        startCluster("n1", "n2", "n3");
        write(1);
        view("n1");
        stop("n3");
        sees("#verdict", "n3 is down");
        start("n3", FOLLOWS).open("orders", new Orders(true));
        sees("#findings", "Warning ready on n3", "is starting");
        sees("#nodes", "n3\tNot ready");

        stop("n2");
        start("n2", Duration.ofMillis(50)).open("orders", new Orders(true));
        SOON.untilAsserted(
                () ->
                        assertThat(tab.text("#findings"))
                                .containsPattern("Critical ready on (n1, )?n2"));
    }

    @Test
    void onlyAFollowerWithoutItsDataIsSaidToHaveLostIt() throws IOException {
        startCluster("n1", "n2", "n3");
        view("n1");
        stop("n2");
        stop("n3");
        start("n3", FOLLOWS);
        sees("#verdict", "n3 runs, but has not opened group orders");
        assertThat(tab.text("#verdict")).doesNotContain("lost its data");

        stopAndWipe("n3");
        start("n3", FOLLOWS);
        sees("#verdict", "n3 runs, but has not opened group orders or has lost its data");
    }

    @Test
    void restartIsNotTheTimeOfAnElection() throws IOException {
        startCluster("n1", "n2", "n3");
        String election = "orders\t" + hosts.get("n1").group("orders").status().term() + "\tn1";
        stop("n3");
        RaftGroup restarted = start("n3", FOLLOWS).open("orders", new Orders(false));
        SOON.until(restarted::hasBeenReady);
        view("n3");
        sees("#elections", election);

        stop("n2");
        stop("n1");
        sees("#verdict", "1 of 3 nodes responding");
        assertThat(tab.text("#elections")).doesNotContain(election);
    }

    private static void quotaAndMemoryFiguresNeedNoMouse() throws IOException {
        sees("#nodes", "140% · 140 B of 100 B");
        tab.click("#nodes [data-title^=Fullest] summary");
        tab.click("#nodes [data-title=Memory] summary");
        sees("#nodes", "orders, data: 140 B of 100 B");
        assertThat(tab.text("#nodes [data-title=Memory] p")).containsPattern("\\w+: \\d");
        assertThat(tab.overflows()).isEmpty();
    }

    private void startCluster(String... nodes) throws IOException {
        List<String> addresses = new ArrayList<>();
        for (String node : nodes) {
            addresses.add(ports.next(node));
        }
        peers = String.join(",", addresses);
        ports.letHostsListen();
        List<RaftGroup> replicas = new ArrayList<>();
        for (String node : nodes) {
            replicas.add(
                    start(node, node.equals("n1") ? LEADS : FOLLOWS)
                            .open("orders", new Orders(false)));
        }
        SOON.until(() -> replicas.stream().allMatch(RaftGroup::hasBeenReady));
        moveLeadershipToN1();
    }

    private void moveLeadershipToN1() {
        NodeId leader =
                SOON.until(
                        () -> hosts.get("n1").group("orders").status().leader(), Objects::nonNull);
        if (!leader.value().equals("n1")) {
            hosts.get(leader.value()).group("orders").transferLeadership(NodeId.of("n1")).join();
        }
        SOON.until(() -> hosts.get("n1").group("orders").status().role() == Role.LEADER);
    }

    private RaftHost start(String node, Duration electionTimeout) throws IOException {
        RaftHost host =
                RaftHost.builder()
                        .cluster("test")
                        .node(node)
                        .peers(peers)
                        .options(
                                RaftOptions.defaults()
                                        .with()
                                        .electionTimeout(electionTimeout)
                                        .heartbeatInterval(Duration.ofMillis(10))
                                        .build())
                        .extension(AdminServer.builder().listen("127.0.0.1:0").build())
                        .storage(FileStorage.in(directory.resolve(node)).withSegmentBytes(1 << 20))
                        .transport(NettyTransport.plaintext())
                        .start();
        hosts.put(node, host);
        return host;
    }

    private void stop(String node) throws IOException {
        hosts.remove(node).close();
    }

    private void stopAndWipe(String node) throws IOException {
        stop(node);
        Files.move(directory.resolve(node), directory.resolve(node + "-lost"));
    }

    private void write(int entries) {
        RaftGroup group = hosts.get("n1").group("orders");
        SOON.until(group::hasBeenReady);
        Stream.generate(() -> group.propose(Payload.wrap(new byte[1])))
                .limit(entries)
                .toList()
                .forEach(CompletableFuture::join);
    }

    private void view(String node) throws IOException {
        tab.open(hosts.get(node).extension(AdminServer.class).url() + "/#group=orders");
        sees("#updated", "Seen from " + node);
        intercept("url => url", "");
    }

    /** Edits each cluster that the page receives, and makes it ask for the findings every time. */
    private static void intercept(String editUrl, String statements) throws IOException {
        tab.intercept(
                editUrl,
                """
                (text, url) => {
                  if (!url.startsWith('v1/cluster')) return text;
                  const cluster = JSON.parse(text);
                  cluster.nodes.forEach(({ info }) => info && (info.ready &&= Math.random() + 1));
                  %s
                  return JSON.stringify(cluster);
                }"""
                        .formatted(statements));
    }

    private String peakThroughput() throws IOException {
        return tab.evaluate(
                "document.querySelector('#throughput svg').ariaLabel.split(' ').at(-1)");
    }

    private static String lagOf(int row) throws IOException {
        return tab.text("#nodes tr:nth-child(" + row + ") [data-title^=Lag]");
    }

    private static void sees(String selector, String... texts) {
        SOON.untilAsserted(() -> assertThat(tab.text(selector)).contains(texts));
    }

    private final class Orders implements StateMachine {
        private final boolean blocks;

        Orders(boolean blocks) {
            this.blocks = blocks;
        }

        @Override
        public Payload apply(Command command) {
            if (blocks) {
                endOfTest.join();
            }
            return Payload.EMPTY;
        }

        @Override
        public Payload query(Payload query) {
            return query;
        }

        @Override
        public Map<String, QuotaUse> quotas() {
            return Map.of("data", new QuotaUse(usedBytes.get(), 100));
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }
}
