package dev.lockstep.raft.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.BiConsumer;

/** The measurements of {@link StoreBenchmark} for one size of the state. */
final class StoreTransfers {
    private static final String SENDER = StoreCluster.SENDER;
    private static final double MIB = 1 << 20;
    private static final double KILL_AT = 0.85;
    private static final int POLL_MILLIS = 25;

    private final StoreCluster cluster;
    private final BiConsumer<String, String> results;
    private final List<DiskUsage> watched = new ArrayList<>();
    private double storeBytes;
    private long liveHeapBytes;

    private interface Condition {
        boolean holds() throws IOException, InterruptedException;
    }

    StoreTransfers(StoreCluster cluster, BiConsumer<String, String> results) {
        this.cluster = cluster;
        this.results = results;
    }

    void run() throws IOException, InterruptedException {
        fill();
        report("Store, MiB", 0, storeBytes / MIB);
        double copySeconds = copy();
        report("Synced `cp` of its files, s", 2, copySeconds);

        DiskUsage sender = watch(SENDER);
        cluster.ask(SENDER, "write");
        double addSeconds = add(StoreCluster.TIMED);
        report("Adding a member, s", 2, addSeconds);
        report("Adding a member, to the `cp`", 2, addSeconds / copySeconds);

        DiskUsage receiver = watch(StoreCluster.REPLACING);
        report(
                "Sent again after the receiver is killed at 85%, %",
                1, interrupt(StoreCluster.REPLACING, StoreCluster.REPLACING));
        report(
                "Sent again after the sender is killed at 85%, %",
                1, interrupt(StoreCluster.RESUMING, SENDER));
        report(
                "Peak disk at the sender, to the store",
                2,
                1 + sender.peakGrowthBytes() / storeBytes);
        report(
                "Peak disk at a receiver that replaces its store",
                2,
                1 + receiver.peakGrowthBytes() / storeBytes);
        cluster.kill(SENDER);
        report("Largest live heap at 85%, MiB", 0, liveHeapBytes / MIB);
        report("Peak resident memory of a process, MiB", 0, cluster.peakResidentBytes() / MIB);
    }

    /** Fills two stores through the log, so that they share no file, and leaves one behind. */
    private void fill() throws IOException, InterruptedException {
        String other = StoreCluster.REPLACING;
        cluster.bootstrap();
        cluster.start(SENDER);
        cluster.start(other);
        cluster.ask(SENDER, "add " + other);
        awaitReady(other);
        long index = cluster.ask(SENDER, "fill " + cluster.stateMib());
        await(other + " to fill its store", () -> cluster.ask(other, "applied") >= index);
        cluster.ask(other, "snapshot");
        cluster.kill(other);
        cluster.ask(SENDER, "compact");
        storeBytes = (double) DiskUsage.bytes(cluster.store(SENDER));
    }

    private double copy() throws IOException, InterruptedException {
        Path copy = cluster.home("copy");
        execute("sync", "-f", cluster.home(SENDER).toString());
        long startNanos = System.nanoTime();
        execute("cp", "-a", "--reflink=never", cluster.store(SENDER).toString(), copy.toString());
        execute("sync", "-f", copy.toString());
        double seconds = secondsSince(startNanos);
        DiskUsage.delete(copy);
        execute("sync", "-f", cluster.home(SENDER).toString());
        return seconds;
    }

    private double add(String node) throws IOException, InterruptedException {
        cluster.start(node);
        long startNanos = System.nanoTime();
        cluster.ask(SENDER, "add " + node);
        awaitReady(node);
        double seconds = secondsSince(startNanos);
        verifyAndRemove(node);
        return seconds;
    }

    /** Returns the traffic beyond one copy of the store, as a percentage of the store. */
    private double interrupt(String receiver, String victim)
            throws IOException, InterruptedException {
        long before = cluster.linkBytes(receiver);
        boolean isNew = !Files.exists(cluster.home(receiver));
        cluster.start(receiver);
        if (isNew) {
            cluster.ask(SENDER, "add " + receiver);
        }
        await(
                "the transfer to " + receiver,
                () -> cluster.linkBytes(receiver) - before >= KILL_AT * storeBytes);
        liveHeapBytes = Math.max(liveHeapBytes, cluster.ask(victim, "heap"));
        cluster.kill(victim);
        cluster.start(victim);
        if (victim.equals(SENDER)) {
            cluster.ask(SENDER, "write");
        }
        awaitReady(receiver);
        long sent = cluster.linkBytes(receiver) - before;
        verifyAndRemove(receiver);
        return 100 * (sent / storeBytes - 1);
    }

    private void verifyAndRemove(String node) throws IOException, InterruptedException {
        long wrong = cluster.ask(node, "verify " + cluster.stateMib());
        if (wrong != 0) {
            throw new IOException(node + " has " + wrong + " missing or wrong values");
        }
        cluster.kill(node);
        cluster.ask(SENDER, "remove " + node);
        DiskUsage.delete(cluster.home(node));
    }

    private DiskUsage watch(String node) throws IOException {
        DiskUsage usage = new DiskUsage(cluster.home(node));
        watched.add(usage);
        return usage;
    }

    private void awaitReady(String node) throws IOException, InterruptedException {
        await(node + " to serve reads", () -> cluster.ask(node, "ready") == 1);
    }

    /** Samples the disks until the condition holds. */
    private void await(String goal, Condition condition) throws IOException, InterruptedException {
        long startNanos = System.nanoTime();
        while (!condition.holds()) {
            if (secondsSince(startNanos) > cluster.timeout().toSeconds()) {
                throw new IOException("gave up waiting for " + goal);
            }
            Thread.sleep(POLL_MILLIS);
            for (DiskUsage usage : watched) {
                usage.sample();
            }
        }
    }

    private void report(String name, int decimals, double value) {
        results.accept(name, String.format(Locale.ROOT, "%,." + decimals + "f", value));
    }

    private static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }

    private static void execute(String... command) throws IOException, InterruptedException {
        if (new ProcessBuilder(command).inheritIO().start().waitFor() != 0) {
            throw new IOException(String.join(" ", command) + " failed");
        }
    }
}
