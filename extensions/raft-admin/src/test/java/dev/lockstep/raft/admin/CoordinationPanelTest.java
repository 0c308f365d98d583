package dev.lockstep.raft.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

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
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses the dashboard's coordination panel in a browser. */
@Tag("slow")
class CoordinationPanelTest {
    private static final ConditionFactory SOON =
            await().pollDelay(Duration.ZERO).atMost(Duration.ofSeconds(30));
    private static final String TOKEN = "a-long-enough-token";
    private static final String MARKUP = "<i>x</i>\"&amp;\u202e";
    private static final String SHOWN = "<i>x</i>\"&amp;\\u202e";
    private static final String LONG = "W".repeat(200);
    private static final String FIFTH_LEASE = "#leases tr:nth-child(5) button";

    private static BrowserTab tab;

    @AutoClose private final HeldPorts ports = new HeldPorts();
    @TempDir Path directory;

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

    @Test
    void panelShowsLocksWatchesKeysAndRevokesALease() throws IOException {
        AdminServer admin = AdminServer.builder().token(TOKEN).build();
        try (RaftHost host = start(admin);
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

    @Test
    void valueOfTheFirstKeyIsInViewOnAPhone() throws IOException {
        onPhone(
                () -> {
                    tab.click("#maps button");
                    sees(tab, "#keys", "k34");
                    press("#keys button", "");
                    sees(tab, "#value", "Value of k10");
                    assertThat(tab.isInView("#value")).isTrue();
                    assertThat(tab.isInView("#keys button:focus")).isTrue();
                    focusStaysVisible(BrowserTab.Key.TAB, "#keys");

                    tab.click("#pause");
                    sees(tab, "#connection", "Paused");
                    focusStaysVisible(BrowserTab.Key.SHIFT_TAB, "#keys");

                    press("#value button", "");
                    assertThat(tab.text("#value")).isEmpty();
                    assertThat(tab.isInView("#keys button:focus")).isTrue();
                    SOON.until(() -> !tab.text("#keys").contains("Hide"));
                });
    }

    @Test
    void answerToARevocationIsInViewOnAPhone() throws IOException {
        onPhone(
                () -> {
                    press(FIFTH_LEASE, "");
                    sees(tab, "#revocation", "Revoked lease");
                    sees(tab, "#leases", "Revoked");
                    assertThat(tab.isInView("#revocation")).isTrue();
                    assertThat(tab.text("#leases:focus-within")).isNotEmpty();

                    focusStaysVisible(BrowserTab.Key.TAB, "#leases");

                    press("#leases tr:nth-child(9) button", "token.value = '';");
                    sees(tab, "#revocation", "Did not revoke");
                    for (String list : List.of("#locks", "#leases", "#maps")) {
                        sees(tab, list, "Enter the admin token");
                    }
                    assertThat(tab.isInView("#revocation")).isTrue();
                    assertThat(tab.text("#leases:focus-within")).isNotEmpty();

                    tab.press(BrowserTab.Key.ESCAPE);
                    assertThat(tab.text("#revocation")).isEmpty();
                });
    }

    @Test
    void turnedPageAndWatchedKeysAreInViewOnAPhone() throws IOException {
        onPhone(
                () -> {
                    press("#leases-pages [name=next]", "");
                    sees(tab, "#leases-pages", "Page 2");
                    assertThat(tab.isInView("#leases tbody tr")).isTrue();
                    press("#leases-pages [name=previous]", "");
                    sees(tab, "#leases-pages", "Page 1");
                    assertThat(tab.isInView("#leases tbody tr")).isTrue();

                    press("#maps button", "");
                    sees(tab, "#keys", "k34");
                    assertThat(tab.isInView("#keys tbody tr")).isTrue();
                });
    }

    @Test
    void pastedTokenIsTriedAndItsRefusalIsInView() throws IOException {
        onPhone(
                () -> {
                    tab.click("#maps button");
                    tab.paste("#token", "a-wrong-token");
                    for (String list : List.of("#locks", "#leases", "#maps", "#keys")) {
                        sees(tab, list, "The token was refused");
                    }
                    assertThat(tab.isInView("#locks")).isTrue();

                    tab.paste("#token", TOKEN);
                    sees(tab, "#leases", "Revoke");
                    sees(tab, "#keys", "k34");
                });
    }

    @Test
    void panelSaysThatThereIsNoQuorumAndRecovers() throws IOException {
        String peers = String.join(",", ports.next("n1"), ports.next("n2"), ports.next("n3"));
        AdminServer admin = AdminServer.builder().token(TOKEN).build();
        try (RaftHost n1 = host("n1", peers).extension(admin).start();
                Coordination coordination = Coordination.open(n1)) {
            try (RaftHost n2 = host("n2", peers).start();
                    RaftHost n3 = host("n3", peers).start();
                    Coordination _ = Coordination.open(n2);
                    Coordination _ = Coordination.open(n3)) {
                coordination.map("m").put("k", "v");
                var unused = coordination.lease(Duration.ofMinutes(5));
                showOnPhone(admin);
                tab.click("#pause"); // keeps the lease's button until it is pressed
            }
            press("#leases button", "pause.click();");
            sees(tab, "#verdict", "cannot serve without them");
            for (String list : List.of("#locks", "#leases", "#maps")) {
                sees(tab, list, "Cannot list");
            }
            sees(tab, "#revocation", "evoke");
            assertThat(tab.text("#revocation")).containsAnyOf("Did not revoke", "May have revoked");
            assertThat(tab.isInView("#revocation")).isTrue();
            assertThat(tab.text("#connection")).isEmpty();

            // The client closes first, because it needs the quorum to release its leases.
            try (RaftHost n2 = host("n2", peers).start();
                    Coordination _ = Coordination.open(n2);
                    coordination) {
                sees(tab, "#maps", "Watch keys");
            }
        }
    }

    @Test
    void tokenWithCurlyQuotesIsNotSent() throws IOException {
        onPhone(
                () -> {
                    press(FIFTH_LEASE, "token.value = `\u201c${token.value}\u201d`;");
                    sees(tab, "#revocation", "evoke");
                    assertThat(tab.text("#revocation"))
                            .contains("Did not revoke", "Nothing was sent");
                    sees(tab, "#leases", "Nothing was sent");

                    // A request that fails on its way may have arrived.
                    tab.evaluate("token.value = ' " + TOKEN + " '");
                    sees(tab, "#leases", "Revoke");
                    tab.intercept("url => url.includes('revoke') ? 'data:' : url", "text => text");
                    press(FIFTH_LEASE, "");
                    sees(tab, "#revocation", "May have revoked");
                });
    }

    private interface Steps {
        void run() throws IOException;
    }

    /** Runs the steps in a small window that lists 31 leases and a map of 25 keys. */
    private void onPhone(Steps steps) throws IOException {
        AdminServer admin = AdminServer.builder().token(TOKEN).build();
        try (RaftHost host = start(admin);
                Coordination coordination = Coordination.open(host)) {
            for (int i = 0; i < 31; i++) {
                var unused = coordination.lease(Duration.ofMinutes(5));
            }
            for (int i = 10; i < 35; i++) {
                coordination.map("m").put("k" + i, "a line\n".repeat(40));
            }
            showOnPhone(admin);
            steps.run();
        }
    }

    private static void showOnPhone(AdminServer admin) throws IOException {
        tab.open(admin.url());
        tab.resize(375, 667);
        sees(tab, "#leases", "Enter the admin token");
        tab.type("#token", TOKEN);
        tab.type("#coordination-group", "");
        sees(tab, "#leases", "Revoke");
        sees(tab, "#maps", "Watch keys");
        tab.confirm(true);
    }

    /** Moves the focus through more of a list's buttons than fit in the window. */
    private static void focusStaysVisible(BrowserTab.Key key, String list) throws IOException {
        for (int i = 0; i < 12; i++) {
            tab.press(key);
            SOON.until(() -> tab.isInView(list + " button:focus"));
        }
    }

    /** Presses a button at the bottom of the window, right after some statements have run. */
    private static void press(String selector, String statements) throws IOException {
        tab.evaluate(
                "(b => { %s b.scrollIntoView(false); b.focus(); b.click(); })(document.querySelector('%s'))"
                        .formatted(statements, selector));
    }

    private RaftHost start(AdminServer admin) throws IOException {
        return host("n1", ports.next("n1")).extension(admin).start();
    }

    private RaftHost.Builder host(String node, String peers) throws IOException {
        ports.letHostsListen();
        return RaftHost.builder()
                .cluster("test")
                .node(node)
                .peers(peers)
                .storage(FileStorage.in(directory.resolve(node)).withSegmentBytes(1 << 20))
                .transport(NettyTransport.plaintext());
    }

    private static void sees(BrowserTab tab, String selector, String... texts) {
        SOON.untilAsserted(() -> assertThat(tab.text(selector)).contains(texts));
    }
}
