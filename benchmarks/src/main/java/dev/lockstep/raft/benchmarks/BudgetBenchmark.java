package dev.lockstep.raft.benchmarks;

import dev.lockstep.raft.benchmarks.BudgetWorker.Action;
import dev.lockstep.raft.benchmarks.BudgetWorker.Result;
import dev.lockstep.raft.benchmarks.process.ChildJvm;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Measures stores that exceed their memory budget, beside earlier commits, in turns.
 *
 * <p>One thread calls {@code RocksStateMachine} directly, without a host. Each version runs in its
 * own process, and ratios are taken within a round. A run needs Linux and 2 GiB of disk per
 * version. {@link BudgetCase} has the sizes.
 *
 * <p>Another process fills the stores first, with the default budget. A round overwrites random
 * rows in commits of 250 and syncs, waits for compaction, and then reads random rows. The writes'
 * CPU time includes that compaction. The use of the budget is sampled every 5 ms. Resident memory
 * ({@code VmHWM}) includes a pre-touched heap of 128 MiB.
 *
 * <p>{@code --deletions} runs each {@link DeletionLoad} instead, with the default budget and a new
 * store for each round. {@code --stores} runs the load on that many stores of one process at once.
 */
public final class BudgetBenchmark {
    private static final String USAGE =
            "Usage: benchmarks/run budget DIRECTORY [COMMIT...] [--cases=10x,100x,100-stores]"
                    + " [--rounds=3] [--seconds=2]\n"
                    + "       benchmarks/run budget DIRECTORY [COMMIT...]"
                    + " --deletions[=queue,purge,large-rows,survivors,small-queues]"
                    + " [--sizes=100,1000] [--stores=1] [--rounds=3]";
    private static final String CURRENT = "current";
    private static final List<String> JVM_FLAGS =
            List.of("-Xms128m", "-Xmx128m", "-XX:+AlwaysPreTouch", "-XX:+UseSerialGC");
    private static final Duration FILL_TIME = Duration.ofMinutes(5);
    private static final int QUIET_POLL_MILLIS = 200;
    private static final int QUIET_CPU_MILLIS = 20;
    private static final int MAX_QUIET_POLLS = 300;

    private final Path releases = Path.of(System.getProperty("releases", "."));
    private final List<String> versions = new ArrayList<>(List.of(CURRENT));
    private List<BudgetCase> cases = BudgetCase.ALL;
    private List<DeletionLoad> deletions = List.of();
    private List<String> sizesMb = List.of("100", "1000");
    private String stores = "1";
    private int rounds = 3;
    private Duration length = Duration.ofSeconds(2);

    private final RatioTable table = new RatioTable();

    private BudgetBenchmark() {}

    /** Runs the benchmark and prints a table. Exits with 2 if an argument is invalid. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        if (List.of(arguments).contains("--help")) {
            System.out.println(USAGE);
            return;
        }
        BudgetBenchmark benchmark = new BudgetBenchmark();
        try {
            if (arguments.length == 0 || arguments[0].startsWith("--")) {
                throw new IllegalArgumentException("the first argument must be a directory");
            }
            Stream.of(arguments).skip(1).forEach(benchmark::parse);
        } catch (IllegalArgumentException e) {
            System.err.println(e.getMessage() + "\n" + USAGE);
            System.exit(2);
        }
        Path parent = Files.createDirectories(Path.of(arguments[0])).toAbsolutePath();
        Path run = Files.createTempDirectory(parent, "run-");
        if (benchmark.deletions.isEmpty()) {
            for (BudgetCase shape : benchmark.cases) {
                benchmark.run(shape, run.resolve(shape.name()));
            }
        }
        for (DeletionLoad load : benchmark.deletions) {
            for (String sizeMb : benchmark.sizesMb) {
                benchmark.run(load, sizeMb, run.resolve(load.label() + "-" + sizeMb));
            }
        }
        System.out.println(benchmark.table.toMarkdown(benchmark.versions));
    }

    private void parse(String argument) {
        String value = argument.substring(argument.indexOf('=') + 1);
        if (argument.matches("--rounds=[1-9]\\d{0,3}")) {
            rounds = Integer.parseInt(value);
        } else if (argument.matches("--seconds=([1-9]\\d{0,3}(\\.\\d)?|0\\.[1-9])")) {
            length = Duration.ofMillis(Math.round(Double.parseDouble(value) * 1_000));
        } else if (argument.startsWith("--cases=")) {
            cases = Stream.of(value.split(",", -1)).distinct().map(BudgetCase::named).toList();
        } else if (argument.equals("--deletions")) {
            deletions = List.of(DeletionLoad.values());
        } else if (argument.startsWith("--deletions=")) {
            deletions =
                    Stream.of(value.split(",", -1)).distinct().map(DeletionLoad::labelled).toList();
        } else if (argument.matches("--sizes=[1-9]\\d{1,4}(,[1-9]\\d{1,4})*")) {
            sizesMb = Stream.of(value.split(",", -1)).distinct().toList();
        } else if (argument.matches("--stores=[1-9]\\d?")) {
            stores = value;
        } else if (Files.isDirectory(
                releases.resolve(argument).resolve("extensions/raft-rocksdb"))) {
            if (!versions.contains(argument)) {
                versions.add(argument);
            }
        } else {
            throw new IllegalArgumentException(
                    "'" + argument + "' is neither a valid option nor a commit with raft-rocksdb");
        }
    }

    private void run(BudgetCase shape, Path directory) throws IOException, InterruptedException {
        Map<String, ChildJvm> workers = new LinkedHashMap<>();
        try {
            System.err.println(shape.name() + ": filling");
            for (String phase : List.of("fill", "measure")) {
                ChildJvm.stopAll(List.copyOf(workers.values()));
                for (String version : versions) {
                    workers.put(
                            version,
                            start(version, directory, BudgetWorker.class, shape.name(), phase));
                }
                for (ChildJvm worker : workers.values()) {
                    worker.receive(String.class, FILL_TIME);
                }
            }
            for (ChildJvm worker : workers.values()) {
                ask(worker, Action.WRITE, length.dividedBy(2));
                ask(worker, Action.READ, length.dividedBy(2));
            }
            List<String> order = new ArrayList<>(versions);
            for (int round = 1; round <= rounds; round++) {
                System.err.println(shape.name() + ": round " + round);
                for (String version : order) {
                    measure(shape, version, Objects.requireNonNull(workers.get(version)), round);
                }
                Collections.rotate(order, -1);
            }
        } finally {
            ChildJvm.stopAll(List.copyOf(workers.values()));
            for (String version : versions) {
                DiskUsage.delete(directory.resolve(version).resolve("data"));
            }
        }
    }

    private void run(DeletionLoad load, String sizeMb, Path directory)
            throws IOException, InterruptedException {
        String name = load.label() + ", " + sizeMb + " MB: ";
        for (int round = 1; round <= rounds; round++) {
            System.err.println(name + "round " + round);
            for (String version : versions) {
                ChildJvm worker =
                        start(
                                version,
                                directory,
                                DeletionWorker.class,
                                load.name(),
                                sizeMb,
                                stores);
                try {
                    worker.awaitReady();
                    worker.send("run");
                    var result = worker.receive(DeletionWorker.Result.class, FILL_TIME);
                    table.add(name + "MB written", version, result.writtenBytes() / 1e6);
                    table.add(name + "MB kept", version, result.diskBytes() / 1e6);
                    table.add(name + "files kept", version, (double) result.files());
                    table.add(name + "CPU per scan, us", version, result.scanNanos() / 1e3);
                    table.add(name + "CPU to open, ms", version, result.openNanos() / 1e6);
                } finally {
                    ChildJvm.stopAll(List.of(worker));
                    DiskUsage.delete(directory.resolve(version).resolve("data"));
                }
            }
        }
    }

    private ChildJvm start(String version, Path directory, Class<?> worker, String... arguments)
            throws IOException {
        Path home = directory.resolve(version);
        List<String> flags = new ArrayList<>(JVM_FLAGS);
        flags.add("-Djava.io.tmpdir=" + Files.createDirectories(home.resolve("data")));
        return new ChildJvm(home, flags, classPath(version), worker, arguments);
    }

    private String classPath(String version) {
        String own = ChildJvm.ownClassPath();
        if (version.equals(CURRENT)) {
            return own;
        }
        Stream<String> modules =
                Stream.of("raft-core", "extensions/raft-rocksdb")
                        .map(
                                name ->
                                        releases.resolve(version)
                                                .resolve(name)
                                                .resolve("target/classes"))
                        .map(path -> path.toAbsolutePath().toString());
        Stream<String> libraries =
                Stream.of(own.split(File.pathSeparator, -1))
                        .filter(entry -> !new File(entry).getName().startsWith("raft-"));
        return Stream.concat(modules, libraries).collect(Collectors.joining(File.pathSeparator));
    }

    private void measure(BudgetCase shape, String version, ChildJvm worker, int round)
            throws IOException, InterruptedException {
        for (Action action : Action.values()) {
            Duration before = worker.cpuTime();
            Result result = ask(worker, action, length);
            double cpuSeconds = worker.cpuTime().minus(before).toNanos() / 1e9;
            String row = shape.name() + (action == Action.WRITE ? ": writes" : ": reads");
            table.add(row + " per second", version, result.operations() * 1e9 / result.nanos());
            table.add(row + " per CPU second", version, result.operations() / cpuSeconds);
            if (round == rounds && action == Action.READ) {
                double percent = 100.0 * result.peakUsedBytes() / ((long) shape.budgetMib() << 20);
                table.add(shape.name() + ": peak use of the budget, %", version, percent);
                double residentMib = result.peakResidentBytes() / 0x1p20;
                table.add(shape.name() + ": peak resident MiB", version, residentMib);
            }
        }
    }

    /**
     * Runs an action, and waits for compaction, which would otherwise count against the next
     * measurement.
     */
    private static Result ask(ChildJvm worker, Action action, Duration length)
            throws IOException, InterruptedException {
        worker.send(new BudgetWorker.Request(action, length.toMillis()));
        Result result = worker.receive(Result.class, length);
        for (int poll = 0; poll < MAX_QUIET_POLLS; poll++) {
            Duration before = worker.cpuTime();
            Thread.sleep(QUIET_POLL_MILLIS);
            if (worker.cpuTime().minus(before).toMillis() <= QUIET_CPU_MILLIS) {
                return result;
            }
        }
        throw new IOException("a store was still busy a minute after its last operation");
    }
}
