package com.example.inventory;

import static com.example.inventory.CoordinationHost.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.LockLostException;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the coordination samples in a process, and kills it with {@code SIGKILL}. */
@Tag("slow")
class CoordinationKillTest {
    private static final long SEED = Long.getLong("seed", 1);
    private static final int KILLS = 3;

    @TempDir Path directory;

    /** Holds a lock, a leadership, a permit and three keys until it is killed. */
    static final class Holder {
        private Holder() {}

        public static void main(String[] args) throws InterruptedException {
            RaftClient client =
                    RaftClient.builder()
                            .cluster(args[0])
                            .seeds(args[1])
                            .timeout(CoordinationHost.TIMEOUT)
                            .build();
            Coordination coordination =
                    Coordination.connect(client.group(Coordination.DEFAULT_GROUP));
            Locks.leaderOnly(coordination, token -> {});
            eventually(
                    "this process leads",
                    () -> coordination.election("reports").leader().isPresent());
            report("permit", coordination.semaphore("exports", 1).acquire().token());
            SharedData.register(coordination);
            DistributedMap services = coordination.map("services");
            services.put("orders/leased", "", coordination.lease(Duration.ofSeconds(10)));
            services.put("orders/expiring", "", Duration.ofSeconds(5));
            Locks.restock(
                    coordination,
                    token -> {
                        report("lock", token);
                        new CompletableFuture<Void>().join();
                    });
        }
    }

    /** Runs a host, and sells, bills and mails until it is killed. */
    static final class Shop {
        private Shop() {}

        public static void main(String[] args) throws IOException {
            RaftHost host =
                    RaftHost.builder()
                            .cluster("shop")
                            .node("n1")
                            .peers(args[0])
                            .storage(FileStorage.in(Path.of(args[1])))
                            .transport(NettyTransport.plaintext())
                            .options(
                                    RaftOptions.defaults()
                                            .with()
                                            .proposalTimeout(CoordinationHost.TIMEOUT)
                                            .build())
                            .start();
            Coordination coordination =
                    Coordination.builder().leaseTtl(Duration.ofSeconds(1)).open(host);
            FencedStock stock = new FencedStock(args[2]);
            DistributedMap config = coordination.map("config");
            config.get("invoice")
                    .ifPresent(found -> report("stored", Long.parseLong(found.text())));
            while (true) {
                for (int mail = 0; mail < 10; mail++) {
                    SharedData.throttle(coordination, () -> report("mail", 1));
                }
                long invoice = SharedData.nextInvoice(coordination);
                config.put("invoice", Long.toString(invoice));
                report("stored", invoice);
                report("invoice", invoice);
                try {
                    Locks.restock(
                            coordination,
                            token ->
                                    report(
                                            stock.sell(FencedStock.SALE, token, "apple")
                                                    ? "sale"
                                                    : "refusal",
                                            token));
                } catch (LockLostException e) {
                    report("loss", 1); // a busy machine can outlast the short lease
                }
            }
        }
    }

    @Test
    void everythingThatAKilledProcessHeldPassesOn() throws Exception {
        try (CoordinationHost host = new CoordinationHost()) {
            Coordination survivor = host.member();
            AtomicReference<Map<String, String>> addresses = new AtomicReference<>(Map.of());
            SharedData.discover(survivor, addresses);
            runUntil(
                    () -> !reports("lock").isEmpty() && addresses.get().containsKey("orders/1"),
                    Holder.class,
                    host.clusterName(),
                    host.address());
            long held = reports("lock").get(0);

            Locks.restock(survivor, token -> assertThat(token).isGreaterThan(held));
            assertThat(survivor.semaphore("exports", 1).acquire().token()).isGreaterThan(held);
            AtomicLong elected = new AtomicLong();
            Runnable job = Locks.leaderOnly(survivor, elected::set);
            eventually(
                    "the survivor runs the job",
                    () -> {
                        job.run();
                        return elected.get() > held;
                    });
            eventually("the keys are deleted", () -> addresses.get().isEmpty());
        }
    }

    @Test
    void acknowledgedWorkSurvivesKillsAtRandomMoments() throws Exception {
        String url = "jdbc:sqlite:" + directory.resolve("stock");
        String data = directory.resolve("data").toString();
        Random random = new Random(SEED);
        long startNanos = System.nanoTime();
        try (HeldPorts ports = new HeldPorts();
                FencedStock stock = FencedStock.create(url)) {
            String peers = ports.next("n1");
            ports.letHostsListen();
            for (int kill = 1; kill <= KILLS; kill++) {
                int sales = reports("sale").size() + 3 + random.nextInt(20);
                runUntil(() -> reports("sale").size() >= sales, Shop.class, peers, data, url);

                // Each kill can come between a commit and its report.
                int reported = reports("sale").size();
                assertThat(stock.applesSold())
                        .as("seed %d", SEED)
                        .isBetween(reported, reported + kill);
            }
        }
        long seconds = Duration.ofNanos(System.nanoTime() - startNanos).toSeconds() + 1;

        assertThat(reports("refusal")).as("seed %d", SEED).isEmpty();
        assertThat(reports("sale")).as("tokens, seed %d", SEED).isSorted().doesNotHaveDuplicates();
        assertThat(reports("invoice")).as("seed %d", SEED).isSorted().doesNotHaveDuplicates();
        assertThat(reports("stored"))
                .as("seed %d", SEED)
                .isSorted()
                .hasSizeGreaterThanOrEqualTo(reports("invoice").size() + KILLS - 1);
        assertThat((long) reports("mail").size())
                .as("seed %d", SEED)
                .isBetween(20L, 20 + seconds * 100 / 60);
    }

    private static void report(String kind, long value) {
        System.out.println("reported " + kind + " " + value + ";");
    }

    private List<Long> reports(String kind) throws IOException {
        return Pattern.compile("reported " + kind + " (\\d+);")
                .matcher(output())
                .results()
                .map(report -> Long.parseLong(report.group(1)))
                .toList();
    }

    private String output() throws IOException {
        Path file = directory.resolve("output");
        return Files.exists(file) ? Files.readString(file) : "";
    }

    private void runUntil(Callable<Boolean> killNow, Class<?> main, String... args)
            throws Exception {
        List<String> command =
                new ArrayList<>(
                        List.of(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-XX:TieredStopAtLevel=1",
                                "-XX:+UseSerialGC",
                                "-Xmx256m",
                                "-Djava.io.tmpdir="
                                        + directory, // a killed process leaves its native libraries
                                "-cp",
                                System.getProperty("java.class.path"),
                                main.getName()));
        command.addAll(List.of(args));
        Process process =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(
                                ProcessBuilder.Redirect.appendTo(
                                        directory.resolve("output").toFile()))
                        .start();
        try {
            eventually("the moment of the kill", () -> !process.isAlive() || killNow.call());
            assertThat(process.isAlive()).as("%s", output()).isTrue();
        } finally {
            process.destroyForcibly().waitFor();
        }
    }
}
