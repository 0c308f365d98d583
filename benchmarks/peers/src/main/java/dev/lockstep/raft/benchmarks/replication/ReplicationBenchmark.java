package dev.lockstep.raft.benchmarks.replication;

import dev.lockstep.raft.benchmarks.replication.adapter.Product;
import dev.lockstep.raft.benchmarks.replication.load.Load;
import dev.lockstep.raft.benchmarks.replication.report.Report;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Compares Lockstep with other Raft implementations, in interleaved rounds. */
@CommandLine.Command(name = "benchmarks/run peers", sortOptions = false, showDefaultValues = true)
public final class ReplicationBenchmark implements Callable<Integer> {
    /** Aeron needs the module options. {@link CpuTime} needs compiler threads that never exit. */
    private static final List<String> JVM_FLAGS =
            List.of(
                    "-Xms512m",
                    "-Xmx512m",
                    "-XX:+UseG1GC",
                    "-XX:+AlwaysPreTouch",
                    "-XX:-UseDynamicNumberOfCompilerThreads",
                    "-XX:+ExitOnOutOfMemoryError",
                    "-Djava.net.preferIPv4Stack=true",
                    "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                    "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
                    "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
                    "--add-opens=java.base/java.util.zip=ALL-UNNAMED");

    /** Limits the memory of the clusters that run side by side. */
    private static final int MAX_NODES = 18;

    @Parameters(paramLabel = "DIRECTORY", description = "Receives a new subdirectory for each run.")
    private Path directory = Path.of("");

    @Mixin private Plan plan = new Plan();

    @Option(names = "--jvm", description = "An additional flag for every node's JVM.")
    private List<String> extraFlags = new ArrayList<>();

    @Option(names = "--class-paths", required = true, hidden = true)
    private Path classPaths = Path.of("");

    @Option(names = "--help", usageHelp = true, description = "Prints this help.")
    boolean help;

    private final List<String> arguments;

    private ReplicationBenchmark(String[] arguments) {
        this.arguments = List.of(arguments);
    }

    /** Runs the benchmark. Exits with 1 if a measurement failed, or 2 if an argument is invalid. */
    public static void main(String[] arguments) {
        CommandLine command = new CommandLine(new ReplicationBenchmark(arguments));
        command.registerConverter(Load.class, ReplicationBenchmark::parseLoad);
        command.registerConverter(Product.class, ReplicationBenchmark::parseProduct);
        command.setParameterExceptionHandler(
                (error, unused) -> invalid(error.getMessage() + "\nSee --help for the options."));
        System.exit(command.setCaseInsensitiveEnumValuesAllowed(true).execute(arguments));
    }

    private static Load parseLoad(String text) {
        try {
            return Load.parse(text);
        } catch (IllegalArgumentException e) {
            throw new CommandLine.TypeConversionException(e.getMessage());
        }
    }

    private static Product parseProduct(String text) {
        String expected = "expected one of " + Product.defaults() + " or a commit hash";
        return Product.named(text)
                .orElseThrow(
                        () ->
                                new CommandLine.TypeConversionException(
                                        expected + " but was '" + text + "'"));
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        Optional<String> problem = plan.problem();
        if (problem.isPresent()) {
            return invalid(problem.get());
        }
        Path run;
        try {
            if (Files.getFileStore(Files.createDirectories(directory)).type().equals("tmpfs")) {
                return invalid(directory + " is on tmpfs, where fsync does nothing; use a disk");
            }
            run = Files.createTempDirectory(directory.toAbsolutePath(), "run-");
        } catch (IOException e) {
            return invalid(directory + " is not a writable directory: " + e);
        }
        List<String> flags = Stream.concat(JVM_FLAGS.stream(), extraFlags.stream()).toList();
        Launcher launcher = new Launcher(run, classPaths, flags);
        Map<String, String> environment = Environment.describe(launcher);
        environment.put("command", commandLine());
        List<Product> systems = installedSystems(environment);
        Report report = new Report(run, environment, System.err::println);
        System.err.println("Results and logs: " + run);
        runCells(systems, launcher, report);
        for (int round = 1; round <= plan.rounds; round++) {
            runStarts(round, systems, launcher, report);
            runFailovers(round, systems, launcher, report);
            Collections.rotate(systems, -1);
        }
        System.out.print(report.markdown());
        return report.hasFailures() ? 1 : 0;
    }

    /** Returns the command without the paths of this machine. */
    private String commandLine() {
        return arguments.stream()
                .filter(argument -> !argument.startsWith("--class-paths="))
                .map(argument -> Path.of(argument).equals(directory) ? "DIRECTORY" : argument)
                .collect(Collectors.joining(" ", "benchmarks/run peers ", ""));
    }

    private List<Product> installedSystems(Map<String, String> environment) {
        List<Product> systems = new ArrayList<>(plan.systems.stream().distinct().toList());
        if (systems.contains(Product.ETCD)) {
            try {
                environment.put("etcd", Environment.etcdVersion());
            } catch (IOException e) {
                System.err.println("Skipping etcd; put it on the PATH. " + e.getMessage());
                environment.put("etcd", "skipped, not installed");
                systems.remove(Product.ETCD);
            }
        }
        return systems;
    }

    private void runCells(List<Product> systems, Launcher launcher, Report report)
            throws IOException, InterruptedException {
        CellRunner runner = new CellRunner(launcher, report, plan);
        boolean floorPending = plan.suites.contains(Suite.FLOOR);
        for (List<Cell> cells : plan.cellGroups()) {
            Topology topology = cells.get(0).topology();
            for (List<Product> together : together(systems, topology)) {
                runner.run(together, cells, floorPending);
                floorPending = false;
            }
        }
        for (int round = 1; floorPending && round <= plan.rounds; round++) {
            new Floor(launcher, report, plan.length()).run(round);
        }
    }

    /**
     * Divides the systems into those whose clusters are up at the same time. With several groups
     * only the versions of Lockstep are, because they tolerate being suspended between their turns.
     */
    private static List<List<Product>> together(List<Product> systems, Topology topology) {
        List<List<Product>> result = new ArrayList<>();
        if (topology.isBusyAtRest()) {
            result.add(systems.stream().filter(Product::isLockstep).toList());
            systems.stream().filter(each -> !each.isLockstep()).map(List::of).forEach(result::add);
            result.removeIf(List::isEmpty);
            return result;
        }
        int size = MAX_NODES / topology.nodes();
        for (int first = 0; first < systems.size(); first += size) {
            result.add(systems.stream().skip(first).limit(size).toList());
        }
        return result;
    }

    private void runStarts(int round, List<Product> order, Launcher launcher, Report report)
            throws InterruptedException {
        if (plan.suites.contains(Suite.START)) {
            ColdStart start = new ColdStart(launcher, report, plan.startMarks);
            for (Product product : order) {
                start.untilFirstWrite(product, round);
            }
            for (Load load : plan.startCells) {
                for (Product product : order) {
                    start.run(product, load, round);
                }
            }
        }
    }

    private void runFailovers(int round, List<Product> order, Launcher launcher, Report report)
            throws InterruptedException {
        if (plan.suites.contains(Suite.FAILOVER)) {
            Failover failover = new Failover(launcher, report, plan.length());
            for (Product product : order) {
                failover.run(product, round, plan.kills);
            }
        }
    }

    private static int invalid(String message) {
        System.err.println(message);
        return CommandLine.ExitCode.USAGE;
    }
}
