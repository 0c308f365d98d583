package dev.lockstep.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.examples.kv.store.KvStore;
import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An alert on a misspelled metric never fires, and promtool cannot notice that. */
@Tag("slow")
@Timeout(60)
class AlertRulesTest {
    private static final Path RULES = Path.of("../../deploy/prometheus/alerts.yml");
    private static final Pattern SELECTOR =
            Pattern.compile("(lockstep_\\w+)(?:\\{(\\w+=\"\\w+\")})?");

    @TempDir private Path directory;

    @Test
    void everySelectorMatchesASeriesOfARunningHost() throws Exception {
        List<String> series = scrape().lines().map(line -> line.replace(' ', '{')).toList();
        assertThat(SELECTOR.matcher(Files.readString(RULES)).results())
                .isNotEmpty()
                // This example has no shards. ShardsCommandTest checks that series.
                .filteredOn(selector -> !selector.group(1).equals("lockstep_shards_moves"))
                .filteredOn(selector -> series.stream().noneMatch(line -> matches(selector, line)))
                .map(selector -> selector.group())
                .isEmpty();
    }

    private static boolean matches(MatchResult selector, String series) {
        String label = selector.group(2);
        return series.startsWith(selector.group(1) + "{")
                && (label == null || series.contains(label));
    }

    private String scrape() throws Exception {
        NettyTransport transport =
                NettyTransport.tls(new KeytoolCertificates(directory).issue("n1"));
        PeerAddress address = PeerAddress.parse("n1=127.0.0.1:" + TestPorts.reserve(1).get(0));
        AdminServer admin = AdminServer.builder().build();
        List<RaftMetrics> receivers = admin.metrics(NodeId.of("n1"));
        try (RaftHost host =
                RaftHost.builder()
                        .cluster("alerts")
                        .node("n1")
                        .peers(List.of(address))
                        .storage(FileStorage.in(directory.resolve("data")))
                        .transport(transport)
                        .extension(admin)
                        .start()) {
            host.open(KvNode.GROUP, new KvStore()).awaitReady().get();
            // These counters appear on first use.
            for (RaftMetrics metrics : receivers) {
                metrics.faulted(Fault.Code.DISK_FULL);
                metrics.peerRefused(Fault.Code.WRONG_PEER);
                metrics.loopStalled("core");
                metrics.leaseLost(GroupId.of(KvNode.GROUP));
                metrics.proposalRefused(GroupId.of(KvNode.GROUP), NotDone.Reason.OVERLOADED);
            }
            try (var body = URI.create(admin.url() + "/metrics").toURL().openStream()) {
                return new String(body.readAllBytes(), StandardCharsets.UTF_8);
            }
        }
    }
}
