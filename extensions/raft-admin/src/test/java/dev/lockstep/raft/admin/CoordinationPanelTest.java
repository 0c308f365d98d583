package dev.lockstep.raft.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses the dashboard's coordination panel in a browser. */
@Tag("slow")
class CoordinationPanelTest {
    private static final String TOKEN = "a-long-enough-token";
    private static final String MARKUP = "<i>x</i>\"&amp;\u202e";
    private static final String SHOWN = "<i>x</i>\"&amp;\\u202e";
    private static final String LONG = "W".repeat(200);

    @AutoClose private final HeldPorts ports = new HeldPorts();
    @TempDir Path directory;

    @Test
    void panelShowsLocksWatchesKeysAndRevokesALease() throws IOException {
        Optional<Path> browser = BrowserTab.findBrowser();
        assumeTrue(
                browser.isPresent() || System.getenv("REQUIRE_BROWSER") != null,
                "install Chromium or set CHROME_BIN");
        AdminServer admin = AdminServer.builder().token(TOKEN).build();
        try (BrowserTab tab = new BrowserTab(browser.orElseThrow(), directory);
                RaftHost host = start(admin);
                Coordination coordination =
                        Coordination.builder()
                                .clientName(LONG.substring(MARKUP.length()) + MARKUP)
                                .leaseTtl(Duration.ofMinutes(5))
                                .open(host)) {
            FencedLock lock = coordination.lock(MARKUP);
            lock.lock();
            DistributedMap map = coordination.map(MARKUP);
            for (int i = 10; i < 40; i++) {
                map.put("k" + i, MARKUP);
            }
            tab.open(admin.url());
            for (String list : List.of("#locks", "#leases", "#maps")) {
                sees(tab, list, "Enter the admin token");
            }
            tab.type("#token", TOKEN);
            tab.type("#coordination-group", ""); // leaves the token field
            sees(tab, "#locks", SHOWN + "\tLock", SHOWN + " · lease ", Long.toString(lock.token()));
            sees(tab, "#maps", SHOWN + "\t30");
            sees(tab, "#leases", SHOWN);

            tab.click("#maps button");
            sees(tab, "#keys", "k10", "k34");
            tab.click("#keys-pages [name=next]");
            sees(tab, "#keys", "k35", "k39");
            tab.click("#keys button");
            sees(tab, "#value", "Value of k35", SHOWN);
            map.put("k35", "changed");
            sees(tab, "#value", "changed");
            assertThat(tab.text("main i")).isEmpty();

            String key = "k35" + "W".repeat(509);
            coordination.lock(LONG).lock();
            coordination.map(LONG).put("k", "v");
            map.put(key, LONG);
            sees(tab, "#keys", key);
            tab.click("#keys tr:nth-child(2) button");
            sees(tab, "#value", key, LONG);
            sees(tab, "#locks", LONG + "\tLock");
            sees(tab, "#maps", LONG);

            tab.confirm(true);
            tab.click("#leases button");
            sees(tab, "#revocation", "Revoked lease");
            sees(tab, "#leases", "Revoked");
            assertThat(tab.overflows()).isEmpty();
        }
    }

    private RaftHost start(AdminServer admin) throws IOException {
        String peer = ports.next("n1");
        ports.letHostsListen();
        return RaftHost.builder()
                .cluster("test")
                .node("n1")
                .peers(peer)
                .storage(FileStorage.in(directory.resolve("n1")).withSegmentBytes(1 << 20))
                .transport(NettyTransport.plaintext())
                .extension(admin)
                .start();
    }

    private static void sees(BrowserTab tab, String selector, String... texts) {
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(tab.text(selector)).contains(texts));
    }
}
