package dev.lockstep.raft.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class DashboardBrowserTest {
    /** Long enough that a stalled JVM does not change the leader. */
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(3);

    private static final String MARKUP = "<i>broken</i> &amp; <img src=x>";
    private static final String ZEBRA = "zebra" + "w".repeat(59);
    private static final ConditionFactory SOON = await().atMost(Duration.ofSeconds(30));

    @AutoClose private final HeldPorts ports = new HeldPorts();
    @TempDir Path directory;
    private final Map<String, Node> nodes = new TreeMap<>();
    private BrowserTab tab;

    private record Node(RaftHost host, AdminServer admin, RaftGroup group, AtomicBoolean dead) {
        /** Drops all further messages, so that a leader cannot hand over. */
        void kill() throws IOException {
            dead.set(true);
            host.close();
        }
    }

    @BeforeEach
    void start() throws IOException {
        tab = BrowserTab.startOrSkip(directory);
        String peers = String.join(",", ports.next("n1"), ports.next("n2"), ports.next("n3"));
        ports.letHostsListen();
        for (String name : List.of("n1", "n2", "n3")) {
            AtomicBoolean dead = new AtomicBoolean();
            AdminServer admin = AdminServer.builder().listen("127.0.0.1:0").build();
            RaftHost host =
                    RaftHost.builder()
                            .cluster("test")
                            .node(name)
                            .peers(peers)
                            .options(
                                    RaftOptions.defaults()
                                            .with()
                                            .electionTimeout(ELECTION_TIMEOUT)
                                            .build())
                            .extension(admin)
                            .storage(
                                    FileStorage.in(directory.resolve(name))
                                            .withSegmentBytes(4 << 20))
                            .transport(silentWhen(dead))
                            .start();
            nodes.put(name, new Node(host, admin, host.open("orders", new FailsOnCommand()), dead));
        }
    }

    @AfterEach
    void stop() throws IOException {
        if (tab != null) {
            tab.close();
        }
        for (Node node : nodes.values()) {
            node.kill();
        }
    }

    @Test
    void openPageFollowsTheCluster() throws IOException {
        String leader = leaderSeenBy("n1");
        String viewer = leader.equals("n1") ? "n2" : "n1";
        tab.open(nodes.get(viewer).admin().url() + "/#group=orders");
        sees("#verdict", "3 of 3 nodes responding");
        editCluster("findings = [];");
        sees("#verdict", "Healthy: tolerates 1 node failure");
        editCluster(
                "findings = [{ check: 'backup', severity: 'WARNING', nodes: [], message: 'none' }];");
        sees("#verdict", "Healthy, with 1 warning: tolerates 1 node failure");
        editCluster(
                "findings = []; delete cluster.nodes[0].info; cluster.nodes[0].state = 'CONNECTED';");
        sees("#verdict", "Available, but n1 could not be checked");
        editCluster("findings = []; cluster.nodes[0].info.ready = false;");
        sees("#verdict", "Degraded: ");
        editCluster("findings = [];");
        sees("#nodes", leader + "\tReady\tLeader");
        sees("#detail", "Caught up");
        sees("#throughput", "entries/s");
        assertThat(tab.overflows()).isEmpty();
        showsTheFindingsOfAllNodes();

        // New groups bootstrap only while every peer is up.
        RaftHost host = nodes.get(viewer).host();
        List<NodeId> alone = List.of(NodeId.of(viewer));
        for (int i = 10; i < 40; i++) {
            host.open("g" + i, alone, new FailsOnCommand());
        }
        var unused =
                host.open(ZEBRA, alone, new FailsOnCommand()).propose(Payload.wrap(new byte[1]));
        sees("#findings", "Critical", MARKUP, "Remedy: ");
        assertThat(tab.text("main i")).isEmpty();

        // Opening the groups may have stalled the hosts long enough for an election.
        String current = leaderSeenBy(viewer);
        if (!current.equals(leader)) {
            nodes.get(current).group().transferLeadership(NodeId.of(leader)).join();
        }
        sees("#nodes", "Leads 30 of 32");

        nodes.remove(leader).kill();
        sees("#nodes", leader + "\tDown");
        sees("#verdict", "2 of 3 nodes responding");
        sees("#elections", leaderSeenBy(viewer) + "\t" + leader);
        sees("#detail", leader + "\tUnreachable");

        sees("#groups a", ZEBRA + ",orders,g10,g11");
        longNamesAndMessagesFit();
        tab.resize(375, 667);
        tab.evaluate("next.scrollIntoView()");
        tab.click("#next");
        sees("#range", "26–32 of 32");
        assertThat(tab.isInView("#groups tbody tr")).isTrue();
        tab.type("#filter", "G17");
        SOON.untilAsserted(() -> assertThat(tab.text("#groups a")).isEqualTo("g17"));

        nodes.remove(viewer).kill();
        sees("#connection", "Node " + viewer + " is not responding");
        sees("#connection a", nodes.keySet().iterator().next());
    }

    @Test
    void headlineNamesTwoDeadNodesAndTheirConsequencesAreFolded() throws IOException {
        tab.open(nodes.get("n1").admin().url() + "/");
        sees("#verdict", "tolerates 1 node failure");
        nodes.remove("n3").kill();
        sees("#verdict strong", "n3 is down or cut off from n1. Group orders still serves.");

        nodes.remove("n2").kill();
        sees(
                "#verdict strong",
                "n2 and n3 are down or cut off from n1. Group orders cannot serve without them.");
        sees(
                "#verdict",
                "Start one of them to restore service.",
                "2 critical findings",
                "16 checks could not run");
        sees("#nodes", "n2\tDown or cut off\t–\t–\t–\t–\t");
        assertThat(tab.text("#findings"))
                .containsOnlyOnce("nodes on n2")
                .containsOnlyOnce("nodes on n3")
                .doesNotContain("no leader");

        tab.click("#findings summary");
        sees("#findings", "knows no leader");
        editCluster("cluster.cluster = 'refreshed';");
        sees("#cluster", "refreshed");
        assertThat(tab.text("#findings details[open]")).contains("knows no leader");
        assertThat(tab.overflows()).isEmpty();
    }

    private void showsTheFindingsOfAllNodes() throws IOException {
        editCluster(
                """
                const nodes = ['n1', 'n2', 'n3'];
                findings = [
                  { check: 'disk', severity: 'OK', nodes, message: 'passed' },
                  { check: 'clock', severity: 'NOT_CHECKED', nodes, message: 'no sample' },
                  { check: 'backup', severity: 'WARNING', nodes, message: 'failed', remedy: 'free space' },
                  { check: 'faults', severity: 'CRITICAL', nodes: ['n3'], code: 'DISK_FULL', message: 'full' }];
                """);
        sees("#verdict", "Critical: ", "1 critical finding · 1 warning · 1 check could not run");
        assertThat(tab.text("#findings p"))
                .isEqualTo(
                        "Critical DISK_FULL on n3,full,"
                                + "Warning backup on n1, n2, n3,failed,Remedy: free space");
        assertThat(tab.text("#unchecked")).isEqualTo("1 check could not run");
        tab.click("#unchecked summary");
        sees("#unchecked", "no sample");

        editCluster(
                """
                findings = [];
                delete cluster.nodes[0].info.findings;
                """);
        sees("#verdict", "Available: tolerates 1 node failure");
        sees("#nodes", "n1\tNot checked");
        editCluster("");
    }

    private void longNamesAndMessagesFit() throws IOException {
        editCluster(
                """
                const group = 'g'.repeat(64);
                const message = '/volume'.repeat(40) + ' is full.'.repeat(20);
                cluster.cluster = group;
                cluster.elections.forEach(election => election.group = group);
                cluster.nodes.forEach(node => node.zone = group);
                const { info } = cluster.nodes.find(node => node.info);
                info.problems = [message];
                info.faults.push(
                  { code: 'DISK_FULL', group, message, remedy: message, atMillis: 0, times: 1 });
                findings = [
                  { check: 'disk', severity: 'WARNING', nodes: ['n1'], group, message, remedy: message }];
                info.snapshotTransfers = [
                  { group, from: 'n1', to: 'n2', transferredBytes: 1e9, totalBytes: 1e12 }];
                """,
                "w".repeat(62));
        sees("#transfers", "n1www");
        sees("#groups", "www, n2www");
        sees("#detail", "www\tUnreachable");
        assertThat(tab.overflows()).isEmpty();
        editCluster("");
        sees("#cluster", "test");
    }

    private void editCluster(String statements) throws IOException {
        editCluster(statements, "");
    }

    /** Changes the cluster that the page receives, suffixes node names and makes indexes large. */
    private void editCluster(String statements, String suffix) throws IOException {
        tab.intercept(
                "url => url.replace(/(node=n[123])w+/, '$1')",
                """
                (text, url) => {
                  const cluster = JSON.parse(text);
                  if (url.startsWith('v1/cluster')) {
                    let findings;
                    %s
                    window.editedFindings = findings;
                    // A changed state makes the page ask for the findings at once.
                    const edit = JSON.stringify(findings ?? null);
                    cluster.nodes.forEach(({ info }) => info?.ready && (info.ready = edit));
                  } else if (url.startsWith('v1/doctor')) {
                    cluster.findings = window.editedFindings ?? cluster.findings;
                  }
                  return JSON.stringify(cluster).replace(/\\bn[123]\\b/g, '$&%s')
                    .replace(/"(commit|applied|snapshot|match|lagEntries)":\\d+/g, '"$1":9e10');
                }"""
                        .formatted(statements, suffix));
    }

    private void sees(String selector, String... texts) {
        SOON.untilAsserted(() -> assertThat(tab.text(selector)).contains(texts));
    }

    private String leaderSeenBy(String node) {
        return SOON.until(
                        () -> nodes.get(node).group().status().leader(),
                        leader -> leader != null && nodes.containsKey(leader.toString()))
                .toString();
    }

    private static Transport silentWhen(AtomicBoolean dead) {
        Transport real = NettyTransport.plaintext();
        return (Transport)
                Proxy.newProxyInstance(
                        Transport.class.getClassLoader(),
                        new Class<?>[] {Transport.class},
                        (proxy, method, arguments) ->
                                dead.get() && method.getName().equals("send")
                                        ? true
                                        : method.invoke(real, arguments));
    }

    private static final class FailsOnCommand implements StateMachine {
        @Override
        public Payload apply(Command command) {
            throw new IllegalStateException(MARKUP);
        }

        @Override
        public Payload query(Payload query) {
            return query;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }
}
