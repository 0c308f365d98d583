package dev.lockstep.raft.benchmarks.coordination;

import dev.lockstep.raft.benchmarks.replication.CpuTime;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Measures locks, watches and remote writes, on one system after another.
 *
 * <p>Each cell except the first is a closed loop. With the defaults, they are:
 *
 * <ul>
 *   <li>{@code idle}: 64 clients lock and unlock once, one after another, and then stay connected.
 *       The result is the rate at which a server syncs its log.
 *   <li>{@code uncontended}: 64 clients lock and unlock one lock each. The pair of calls counts as
 *       one operation.
 *   <li>{@code contended}: 64 clients lock and unlock the same lock, with an empty critical
 *       section.
 *   <li>{@code single}: one client locks and unlocks, while the others stay connected.
 *   <li>{@code handover}: one client unlocks while another waits. Latency runs from the start of
 *       the unlock until the waiter has the lock.
 *   <li>{@code watch}: one client writes a key. Latency runs from the start of the write until
 *       another client's listener is called.
 *   <li>{@code members}: a waiter for a lock, and then a watcher, run on the leader and on a
 *       follower. Latency runs from the start of a remote client's unlock or write.
 *   <li>{@code writes}: 256 proposals of 256 bytes are in flight, from one remote client and then
 *       from the leader's process. Only Lockstep has this cell.
 * </ul>
 *
 * <p>A run starts with {@code idle}. It then checks mutual exclusion: all clients compete for one
 * lock and hold it for 5 ms each. With {@code --young}, it next measures every other cell without a
 * warm-up. It then warms up those cells, and finally measures each once. {@code JIT} is the
 * compilers' share of the CPU time of all four processes, on Linux. Two holders at any time, a
 * missing or extra notification, a failed call or the exit of a server fails the run.
 *
 * <p>Each process runs in its own directory under {@code DIRECTORY/run-*}, where its data and
 * {@code output.log} remain until you delete them.
 */
@CommandLine.Command(
        name = "benchmarks/run coordination",
        sortOptions = false,
        showDefaultValues = true)
public final class CoordinationBenchmark implements Callable<Integer> {
    /** Hazelcast asks for the module options, without which it uses slower code. */
    private static final List<String> JVM_FLAGS =
            List.of(
                    "-Xms512m",
                    "-Xmx512m",
                    "-XX:+UseG1GC",
                    "-XX:+AlwaysPreTouch",
                    "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                    "-XX:-UseDynamicNumberOfCompilerThreads",
                    "--add-modules=java.se",
                    "--add-exports=java.base/jdk.internal.ref=ALL-UNNAMED",
                    "--add-opens=java.base/java.lang=ALL-UNNAMED",
                    "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
                    "--add-opens=java.management/sun.management=ALL-UNNAMED",
                    "--add-opens=jdk.management/com.sun.management.internal=ALL-UNNAMED");

    private enum Cell {
        IDLE,
        UNCONTENDED,
        CONTENDED,
        SINGLE,
        HANDOVER,
        WATCH,
        MEMBERS,
        WRITES
    }

    @Parameters(paramLabel = "DIRECTORY", description = "Receives a new subdirectory for each run.")
    private Path directory = Path.of("");

    @Option(
            names = "--systems",
            split = ",",
            description = "Systems or commit hashes, in the order of the run.")
    private List<Subject> systems = new ArrayList<>(Subject.PRODUCTS);

    @Option(names = "--cells", split = ",", description = "Cells, in the order of the run.")
    private List<Cell> cells = new ArrayList<>(List.of(Cell.values()));

    @Option(names = "--clients", description = "Threads in the contended and uncontended cells.")
    private int clients = 64;

    @Option(names = "--connections", description = "Client instances. Default: one per thread.")
    private @Nullable Integer connections;

    @Option(names = "--young", description = "Also measures each cell before the warm-up.")
    private boolean young;

    @Option(names = "--warm-up", description = "Seconds of warm-up per cell.")
    private double warmUpSeconds = 6;

    @Option(names = "--seconds", description = "Seconds of measurement per cell.")
    private double seconds = 4;

    @Option(names = "--jvm", description = "An additional flag for every server and client JVM.")
    private List<String> extraFlags = new ArrayList<>();

    @SuppressWarnings("UnusedVariable") // picocli reads it
    @Option(names = "--help", usageHelp = true, description = "Prints this help.")
    private boolean help;

    private CoordinationBenchmark() {}

    /** Runs the benchmark. Exits with 1 if a system failed, or 2 if an argument is invalid. */
    public static void main(String[] arguments) {
        CommandLine command = new CommandLine(new CoordinationBenchmark());
        command.registerConverter(Subject.class, Subject::parse);
        System.exit(command.setCaseInsensitiveEnumValuesAllowed(true).execute(arguments));
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        int instances = connections == null ? clients : connections;
        if (clients < 2 || instances < 1 || instances > clients) {
            return invalid("--clients must be at least 2, and --connections from 1 to --clients");
        }
        if (!(seconds >= 0.1 && warmUpSeconds >= 0.1)) {
            return invalid("--seconds and --warm-up must be at least 0.1");
        }
        List<Subject> selected =
                systems.stream()
                        .distinct()
                        .filter(each -> cells.contains(Cell.IDLE) || !workloads(each).isEmpty())
                        .toList();
        if (selected.isEmpty()) {
            return invalid("only lockstep has the cell 'writes'; add it to --systems");
        }
        Path run = Files.createTempDirectory(Files.createDirectories(directory), "run-");
        List<String> flags = Stream.concat(JVM_FLAGS.stream(), extraFlags.stream()).toList();
        System.out.printf("Data and logs: %s (%s)%n", run, Files.getFileStore(run).type());
        System.out.printf("JDK %s: %s%n", Runtime.version(), String.join(" ", flags));
        System.out.printf(
                "%s cores; %s threads on %s client instances; warm-up %s s, measured %s s%n",
                Runtime.getRuntime().availableProcessors(),
                clients,
                instances,
                warmUpSeconds,
                seconds);
        Report report = new Report();
        int status = 0;
        for (Subject system : selected) {
            report.heading(system);
            try (Cluster cluster = new Cluster()) {
                cluster.start(system, run.resolve(system.toString()), flags, clients, instances);
                measure(system, cluster, report);
            } catch (IOException e) {
                System.err.println(system + " has incomplete results: " + e.getMessage());
                status = 1;
            }
        }
        report.printRatios();
        return status;
    }

    private void measure(Subject system, Cluster cluster, Report report)
            throws IOException, InterruptedException {
        // Before any load, whose stalls would bring the clients' keep-alives into step.
        if (cells.contains(Cell.IDLE)) {
            report.idle(cluster.idleSyncsPerSecond(duration(seconds)));
        }
        cluster.run(Worker.EXCLUSION, duration(0.5));
        System.out.println("  mutual exclusion: verified");
        if (young) {
            measureCells(system, "young", cluster, report);
        }
        // All warm-ups come first, because a new workload makes the JIT recompile shared code.
        for (String workload : workloads(system)) {
            cluster.run(workload, duration(warmUpSeconds));
        }
        measureCells(system, "warm", cluster, report);
    }

    private void measureCells(Subject system, String phase, Cluster cluster, Report report)
            throws IOException, InterruptedException {
        for (String workload : workloads(system)) {
            CpuTime before = cluster.cpuTime();
            Result result = cluster.run(workload, duration(seconds));
            if (result.perSecond() == 0) {
                throw new IOException(workload + " completed no operation; raise --seconds");
            }
            double jitPercent = cluster.cpuTime().minus(before).compilingPercent();
            report.add(system, phase, workload, result, jitPercent);
        }
    }

    private List<String> workloads(Subject system) {
        List<String> names = new ArrayList<>();
        for (Cell cell : new LinkedHashSet<>(cells)) {
            if (cell == Cell.MEMBERS) {
                names.addAll(MemberWorkloads.NAMES);
            } else if (cell != Cell.WRITES && cell != Cell.IDLE) {
                names.add(cell.name().toLowerCase(Locale.ROOT));
            } else if (cell == Cell.WRITES && system.product() == Product.LOCKSTEP) {
                names.addAll(List.of(WriteWorkload.REMOTE, WriteWorkload.EMBEDDED));
            }
        }
        return names;
    }

    private static Duration duration(double seconds) {
        return Duration.ofMillis(Math.round(seconds * 1_000));
    }

    private static int invalid(String message) {
        System.err.println(message);
        return CommandLine.ExitCode.USAGE;
    }
}
