package com.example.inventory;

import static com.example.inventory.CoordinationHost.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.testkit.cluster.HeldPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.h2.tools.Server;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link StockService} in three members that share an H2 database. */
@Tag("long")
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no SIGSTOP")
class StockServiceKillTest {
    private static final String DATABASE = "mem:StockServiceKillTest;LOCK_TIMEOUT=120000";
    private static final String CLAIM = "UPDATE stock SET token";
    private static final String WRITE = "UPDATE stock SET quantity";

    @TempDir Path directory;
    private final List<Instance> instances = new ArrayList<>();

    @Test
    void noAcceptedSaleIsLostThroughPausedHoldersAndAKill() throws Exception {
        Server server = Server.createTcpServer("-tcpPort", "0").start();
        try (HeldPorts ports = new HeldPorts();
                FencedStock stock = FencedStock.create("jdbc:h2:" + DATABASE)) {
            String peers = String.join(",", ports.next("n1"), ports.next("n2"), ports.next("n3"));
            ports.letHostsListen();
            String url = "jdbc:h2:tcp://127.0.0.1:" + server.getPort() + "/" + DATABASE;
            for (String node : List.of("n1", "n2", "n3")) {
                instances.add(new Instance(node, peers, url));
            }
            awaitSales(instances);

            pauseBeforeTheTokenIsStored(instances.get(0));
            awaitSales(instances);
            pauseBetweenReadAndWrite(instances.get(1));
            awaitSales(instances);
            instances.get(2).holdBefore(WRITE);
            instances.get(2).kill();
            List<Instance> survivors = instances.subList(0, 2);
            awaitSales(survivors);
            for (Instance survivor : survivors) {
                survivor.process.getOutputStream().close();
            }
            for (Instance survivor : survivors) {
                assertThat(survivor.process.waitFor()).isZero();
                assertThat(survivor.output()).doesNotContain("Exception in thread");
            }

            List<Long> accepted = reports("sold");
            assertThat(accepted).as("the quantities that sales left").doesNotHaveDuplicates();
            // A sale can commit unreported just before the kill.
            int unreported = StockInstance.THREADS;
            assertThat(stock.applesSold()).isBetween(accepted.size(), accepted.size() + unreported);
            System.out.printf(
                    "%d accepted, %d in the database, %d fenced, %d lost, %d refused%n",
                    accepted.size(),
                    stock.applesSold(),
                    reports("(?:held-)?fenced").size(),
                    reports("(?:held-)?lost").size(),
                    reports("refused").size());
        } finally {
            instances.forEach(Instance::kill);
            server.stop();
        }
    }

    /** The others go on selling, and the database then refuses the old token. */
    private void pauseBeforeTheTokenIsStored(Instance holder) throws Exception {
        holder.holdBefore(CLAIM);
        holder.signal("STOP");
        awaitSales(instances.subList(1, 3));
        holder.resume();
        await("the database refuses the sale", () -> !holder.reports("held-fenced").isEmpty());
    }

    /** The next holder waits for the row, and the lost lock then prevents the commit. */
    private void pauseBetweenReadAndWrite(Instance holder) throws Exception {
        long token = holder.holdBefore(WRITE);
        holder.signal("STOP");
        await("the lock passes on", () -> Collections.max(reports("token")) > token);
        holder.resume();
        await("the sale fails", () -> !holder.reports("held-lost").isEmpty());
    }

    /** Waits for more sales than the threads can have left to report. */
    private void awaitSales(List<Instance> sellers) throws IOException {
        for (Instance seller : sellers) {
            int sales = seller.reports("sold").size() + StockInstance.THREADS;
            await("sales go on", () -> seller.reports("sold").size() > sales);
        }
    }

    private void await(String what, Callable<Boolean> condition) {
        eventually(
                what,
                () -> {
                    for (Instance instance : instances) {
                        if (!instance.killed && !instance.process.isAlive()) {
                            throw new AssertionError("an instance has ended: " + instance.output());
                        }
                    }
                    return condition.call();
                });
    }

    private List<Long> reports(String kind) throws IOException {
        List<Long> values = new ArrayList<>();
        for (Instance instance : instances) {
            values.addAll(instance.reports(kind));
        }
        return values;
    }

    private final class Instance {
        final Process process;
        final Path log;
        volatile boolean killed;

        Instance(String node, String peers, String url) throws IOException {
            log = directory.resolve(node + ".log");
            process =
                    new ProcessBuilder(
                                    Path.of(System.getProperty("java.home"), "bin", "java")
                                            .toString(),
                                    "-XX:TieredStopAtLevel=1",
                                    "-XX:+UseSerialGC",
                                    "-Xmx256m",
                                    // A killed process leaves its native libraries there.
                                    "-Djava.io.tmpdir=" + directory,
                                    "-cp",
                                    System.getProperty("java.class.path"),
                                    StockInstance.class.getName(),
                                    "--url=" + url,
                                    "--spring.main.web-application-type=none",
                                    "--lockstep.cluster=shop",
                                    "--lockstep.node=" + node,
                                    "--lockstep.peers=" + peers,
                                    "--lockstep.storage.directory=" + directory.resolve(node),
                                    "--lockstep.storage.segment-bytes=4MB",
                                    "--lockstep.coordination.lease-ttl=3s")
                            .redirectErrorStream(true)
                            .redirectOutput(log.toFile())
                            .start();
        }

        /** Holds a sale before a statement, and returns its token. */
        long holdBefore(String statement) throws IOException {
            send(statement);
            await("a sale is held", () -> !reports("holding").isEmpty());
            return reports("holding").get(0);
        }

        void resume() throws IOException, InterruptedException {
            signal("CONT");
            send("resume");
        }

        void signal(String name) throws IOException, InterruptedException {
            String command = "kill -" + name + " " + process.pid();
            assertThat(new ProcessBuilder("sh", "-c", command).start().waitFor()).isZero();
        }

        void kill() {
            killed = true;
            process.destroyForcibly().onExit().join();
        }

        void send(String line) throws IOException {
            process.getOutputStream().write((line + "\n").getBytes(UTF_8));
            process.getOutputStream().flush();
        }

        String output() throws IOException {
            return new String(Files.readAllBytes(log), UTF_8);
        }

        List<Long> reports(String kind) throws IOException {
            return Pattern.compile("reported " + kind + " (\\d+);")
                    .matcher(output())
                    .results()
                    .map(report -> Long.parseLong(report.group(1)))
                    .toList();
        }
    }
}
