package dev.lockstep.raft.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Measures many groups on three local host processes: time to open, idle cost, throughput compared
 * with one group, and failover time after a host is killed.
 *
 * <p>Arguments: an empty directory, the number of groups (default 10,000), the number of active
 * groups (1,000), and the seconds per measurement (20).
 *
 * <p>The hosts run with {@code sleep-after=5s}, {@code -Xmx1g} and the serial collector.
 */
public final class GroupsBenchmark {
    private static final int MAX_IN_FLIGHT = 100_000;

    /** Totals across all hosts and groups, so that the figures are comparable. */
    private static final int[] IN_FLIGHT = {1_000, 10_000, MAX_IN_FLIGHT};

    /** JIT compilation for three hosts takes most of a minute on two CPUs. */
    private static final int WARM_UPS = 2;

    /** Bootstrapping all groups at once would cause timeouts on two CPUs. */
    private static final int BATCH = 500;

    private final List<HostProcess> hosts = new ArrayList<>();
    private final int seconds;

    private GroupsBenchmark(int seconds) {
        this.seconds = seconds;
    }

    /** Runs the benchmark. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        int groups = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 10_000;
        int active = arguments.length > 2 ? Integer.parseInt(arguments[2]) : 1_000;
        int seconds = arguments.length > 3 ? Integer.parseInt(arguments[3]) : 20;
        new GroupsBenchmark(seconds).run(Path.of(arguments[0]), groups, active);
    }

    private void run(Path directory, int groups, int active)
            throws IOException, InterruptedException {
        Files.createDirectories(directory);
        hosts.addAll(HostProcess.three(GroupsHost.class, directory));
        List<Long> empty = request("heap");
        long began = System.nanoTime();
        for (int opened = 0; opened < groups; opened += BATCH) {
            request("open " + Math.min(BATCH, groups - opened));
        }
        print(
                "%,d groups opened on three hosts, 500 at a time, and leaders elected: %.1f s",
                groups, secondsSince(began));
        request("asleep");
        print("all quiescent: %.1f s after the first was opened", secondsSince(began));
        List<Long> full = request("heap");
        for (int i = 0; i < full.size(); i++) {
            print(
                    "%s: heap per group %,d bytes",
                    hosts.get(i).node(), (full.get(i) - empty.get(i)) / groups);
        }
        idle();
        for (int i = 0; i < WARM_UPS; i++) {
            load(1, MAX_IN_FLIGHT);
            load(active, MAX_IN_FLIGHT);
        }
        int ofEach = MAX_IN_FLIGHT / active;
        print(
                "1 active group, %,d proposals in flight (the peak share of each of "
                        + "%,d groups): %s",
                ofEach, active, load(1, ofEach));
        for (int inFlight : IN_FLIGHT) {
            print("%,d proposals in flight across all hosts:", inFlight);
            print("    1 active group:  %s", load(1, inFlight));
            print("%,5d active groups: %s", active, load(active, inFlight));
        }
        request("asleep");
        kill();
    }

    /**
     * Returns the throughput, and the CPU time per proposal, which varies less on a busy machine.
     */
    private String load(int groups, int inFlight) throws IOException {
        double before = cpuSeconds();
        int depth = Math.max(1, inFlight / groups);
        long done =
                request("load " + groups + " " + depth + " " + seconds).stream()
                        .mapToLong(n -> n)
                        .sum();
        return String.format(
                Locale.ROOT,
                "%,d proposals/s, %.1f us of CPU each",
                done / seconds,
                (cpuSeconds() - before) * 1e6 / done);
    }

    /** Returns the CPU time of all hosts. */
    private double cpuSeconds() {
        return hosts.stream().mapToDouble(GroupsBenchmark::cpuSeconds).sum();
    }

    private static double cpuSeconds(HostProcess host) {
        return host.jvm().cpuTime().toNanos() / 1e9;
    }

    private void idle() throws InterruptedException {
        double[] before = hosts.stream().mapToDouble(GroupsBenchmark::cpuSeconds).toArray();
        Thread.sleep(seconds * 1_000L);
        for (int i = 0; i < before.length; i++) {
            double used = cpuSeconds(hosts.get(i)) - before[i];
            print("%s: idle at %.2f%% of one CPU", hosts.get(i).node(), 100 * used / seconds);
        }
    }

    private void kill() throws IOException, InterruptedException {
        List<Long> led = request("led");
        int most = 0;
        for (int i = 1; i < led.size(); i++) {
            most = led.get(i) > led.get(most) ? i : most;
        }
        HostProcess killed = hosts.remove(most);
        long began = System.nanoTime();
        killed.jvm().kill();
        request("led-without " + killed.node());
        print(
                "killed %s, the leader of %,d groups: failover complete after %.1f s",
                killed.node(), led.get(most), secondsSince(began));
    }

    private List<Long> request(String command) throws IOException {
        return HostProcess.askAll(hosts, command);
    }

    private static double secondsSince(long began) {
        return (System.nanoTime() - began) / 1e9;
    }

    private static void print(String format, Object... values) {
        System.out.printf(Locale.ROOT, format + "%n", values);
    }
}
