package dev.lockstep.compatibility;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.harness.client.Await;
import dev.lockstep.raft.harness.process.ReservedPort;
import dev.lockstep.raft.model.Payload;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Opens the directories of the bank example of release 0.5 and later. The test writes their cluster
 * name, placement and JSON itself, so they cannot change together with the example.
 */
class BankDataIT {
    /** An account on each shard. */
    private static final List<String> ACCOUNTS = List.of("bob", "grace", "dave", "erin", "alice");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final Map<String, ReservedPort> peers = new LinkedHashMap<>();
    private final List<ReservedPort> seeds = new ArrayList<>();
    private final Set<String> paid = ConcurrentHashMap.newKeySet();
    private volatile boolean paysOut;
    private HttpServer payoutService;
    private Program hosts;
    private RaftClient client;

    private record Payment(String kind, String id, String from, String to, long cents) {
        String json() {
            return "{\"kind\":\"%s\",\"id\":\"%s\",\"from\":\"%s\",\"to\":\"%s\",\"cents\":%d}"
                    .formatted(kind, id, from, to, cents);
        }
    }

    @BeforeEach
    void startPayoutService() throws IOException {
        for (String node : BankHosts.NODES) {
            peers.put(node, new ReservedPort());
            seeds.add(new ReservedPort());
        }
        payoutService =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        payoutService.createContext(
                "/",
                exchange -> {
                    boolean pays = paysOut;
                    if (pays) {
                        paid.add(exchange.getRequestHeaders().getFirst("Idempotency-Key"));
                    }
                    exchange.sendResponseHeaders(pays ? 200 : 503, -1);
                    exchange.close();
                });
        payoutService.start();
    }

    @AfterEach
    void stopEverything() throws IOException {
        if (hosts != null) {
            hosts.close();
        }
        if (client != null) {
            client.close();
        }
        payoutService.stop(0);
        for (ReservedPort port : peers.values()) {
            port.close();
        }
        for (ReservedPort port : seeds) {
            port.close();
        }
    }

    @ParameterizedTest
    @EnumSource(from = "FIFTH")
    void accountsAndUnfinishedPaymentsSurviveACrashAndAnUpgrade(Release release) throws Exception {
        Version released = release.version();
        start(released, "first");
        for (String account : ACCOUNTS) {
            String open = "Open {\"account\":\"%s\",\"cents\":1000}".formatted(account);
            assertThat(propose(account, open)).isEqualTo(status("COMPLETED"));
        }
        List<Payment> transfers = new ArrayList<>(transferInACircle("in-store", 10));
        List<Payment> payouts = new ArrayList<>(List.of(payOut("in-store", 100)));
        client.close();
        hosts.finish(); // flushes the stores, which otherwise would be rebuilt from the log
        for (String node : BankHosts.NODES) {
            var store =
                    new StoreFiles(directory.resolve(node).resolve(node.replace("n", "shard-")));
            assertThat(StoreFiles.tables(store.database())).as(node).isNotEmpty();
        }

        start(released, "second");
        transfers.addAll(transferInACircle("in-log", 1));
        payouts.add(payOut("in-log", 200));
        List<String> before = accounts();
        assertThat(before).startsWith(account(1000 + 44 - 300, 300)).endsWith(account(989, 0));
        hosts.close();
        client.close();

        start(Version.current(), "upgraded");
        assertThat(accounts()).isEqualTo(before);
        for (Payment transfer : transfers) {
            assertThat(submit(transfer)).as("a repeated order").isEqualTo(status("COMPLETED"));
        }
        paysOut = true;
        for (Payment payout : payouts) {
            awaitCompletion(payout);
        }
        assertThat(paid).containsExactlyInAnyOrder("bob/out-in-store", "bob/out-in-log");
        transferInACircle("upgraded", 2); // the servers look for each payee on its old shard
        assertThat(accounts())
                .startsWith(account(1000 + 52 - 300, 0))
                .endsWith(account(987, 0), account(987, 0), account(987, 0), account(987, 0));
    }

    private void start(Version version, String name) throws IOException, InterruptedException {
        hosts =
                version.start(
                        directory.resolve(name + ".log"),
                        BankHosts.class.getName(),
                        directory,
                        peers.entrySet().stream()
                                .map(peer -> peer.getKey() + "=" + address(peer.getValue()))
                                .collect(joining(",")),
                        seeds.stream().map(BankDataIT::address).collect(joining(",")),
                        "http://localhost:" + payoutService.getAddress().getPort());
        hosts.awaitLines("Serving on", BankHosts.NODES.size());
        client =
                RaftClient.builder()
                        .cluster("bank-2")
                        .seeds(seeds.stream().map(BankDataIT::address).toArray(String[]::new))
                        .timeout(Await.DEFAULT_TIMEOUT)
                        .build();
    }

    /** Each account pays the next, and one unit more than it gets, so the first gains four. */
    private List<Payment> transferInACircle(String id, long unit) throws InterruptedException {
        List<Payment> transfers = new ArrayList<>();
        for (int i = 0; i < ACCOUNTS.size(); i++) {
            String payee = ACCOUNTS.get((i + 1) % ACCOUNTS.size());
            transfers.add(new Payment("TRANSFER", id, ACCOUNTS.get(i), payee, (i + 1) * unit));
        }
        accounts(); // a transfer aborts if its payee's shard has no leader
        transfers.forEach(this::submit);
        for (Payment transfer : transfers) {
            awaitCompletion(transfer);
        }
        return transfers;
    }

    /** Starts a payout, which stays in the outbox until the service pays. */
    private Payment payOut(String id, long cents) {
        var payout = new Payment("PAYOUT", "out-" + id, ACCOUNTS.get(0), "supplier", cents);
        assertThat(submit(payout)).isEqualTo(status("SENDING"));
        return payout;
    }

    private String submit(Payment payment) {
        return propose(
                payment.from(), "Step {\"action\":\"BEGIN\",\"payment\":" + payment.json() + "}");
    }

    private void awaitCompletion(Payment payment) throws InterruptedException {
        String query = "GetStatus {\"payment\":" + payment.json() + "}";
        Await.until(
                () -> payment + " has the " + read(payment.from(), query) + "\n" + hosts.output(),
                () -> read(payment.from(), query).equals(status("COMPLETED")));
    }

    private List<String> accounts() {
        return ACCOUNTS.stream()
                .map(name -> read(name, "GetAccount {\"name\":\"" + name + "\"}"))
                .toList();
    }

    private String propose(String account, String command) {
        return client.group(shard(account)).propose(Payload.of(command)).join().asString();
    }

    private String read(String account, String query) {
        return client.group(shard(account)).read(Payload.of(query)).join().asString();
    }

    private static String shard(String account) {
        return "shard-" + (ACCOUNTS.indexOf(account) + 1);
    }

    private static String status(String name) {
        return "Status \"" + name + "\"";
    }

    private static String account(long balance, long outgoing) {
        return "Account {\"balance\":%d,\"outgoing\":%d,\"incoming\":0}"
                .formatted(balance, outgoing);
    }

    private static String address(ReservedPort port) {
        return "127.0.0.1:" + port.address().getPort();
    }
}
