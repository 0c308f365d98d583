package dev.lockstep.raft.harness.cli;

import dev.lockstep.raft.harness.Harness;
import dev.lockstep.raft.harness.coordination.CoordinationApplication;
import dev.lockstep.raft.harness.kv.KvApplication;
import dev.lockstep.raft.harness.kv.KvClient;
import dev.lockstep.raft.harness.kv.KvImage;
import dev.lockstep.raft.harness.nemesis.Nemeses;
import dev.lockstep.raft.harness.nemesis.Nemesis;
import dev.lockstep.raft.harness.rocksdb.RocksApplication;
import dev.lockstep.raft.harness.rocksdb.ShardsApplication;
import dev.lockstep.raft.harness.workload.Scenario;
import dev.lockstep.raft.harness.workload.Workloads;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * A run against the key-value server, the coordination service, the RocksDB store or the shards of
 * this repository.
 */
@Command(
        name = "raft-harness/run",
        description = "Runs a cluster under load and faults, and checks what its clients saw.",
        subcommands = CheckCommand.class,
        sortOptions = false,
        abbreviateSynopsis = true,
        usageHelpWidth = 100,
        footer = "%nThe last line is the verdict. Exit codes: 0 if it is PASSED, otherwise 1.")
final class RunCommand implements Callable<Integer> {
    private final Checkout checkout;

    @Option(
            names = "--backend",
            paramLabel = "NAME",
            description = "process or docker (${DEFAULT-VALUE}).")
    private String backend = "process";

    @Option(
            names = "--workload",
            paramLabel = "LIST",
            description = {
                "For examples/kv, any of register, counter, set and append, with commas (all).",
                "Add bank to test transactions; it excludes the upgrade nemesis.",
                "For raft-coordination, lock, watch or both.",
                "For raft-rocksdb, rocksdb; it adds the nemesis kill-in-transfer.",
                "For raft-shards, shards; it chooses its own nodes and faults."
            })
    private String workload = "all";

    @Option(
            names = "--nemesis",
            paramLabel = "LIST",
            completionCandidates = NemesisNames.class,
            description = {
                "all, none, or a list: a,b take turns and a+b overlap (all).",
                "Names: ${COMPLETION-CANDIDATES}."
            })
    private String nemesis = "all";

    @Option(
            names = "--minutes",
            paramLabel = "M",
            description = "How long to inject faults (${DEFAULT-VALUE}).")
    private double minutes = 1;

    @Option(
            names = "--seed",
            paramLabel = "S",
            description = "The seed for faults and requests (random).")
    private @Nullable Long seed;

    @Option(
            names = "--nodes",
            paramLabel = "N",
            description = "The number of nodes, 3 to 9 (${DEFAULT-VALUE}).")
    private int nodes = 3;

    @Option(
            names = "--rate",
            paramLabel = "N",
            description = "The limit on operations per second (${DEFAULT-VALUE}).")
    private int rate = 500;

    @Option(
            names = "--min-operations",
            paramLabel = "N",
            description = "Fail if fewer succeed (10 per second, at most a tenth of the rate).")
    private @Nullable Long minOperations;

    @Option(
            names = "--out",
            paramLabel = "DIR",
            description = "A new or empty output directory (a new one in ./target/harness).")
    private @Nullable Path out;

    @Option(
            names = "--previous-lib",
            paramLabel = "DIR",
            description = "The server's jars to upgrade from (built from the released commit).")
    private @Nullable Path previousLib;

    @Option(
            names = "--class-path-prefix",
            paramLabel = "PATH",
            description = "A jar or directory whose classes override the server's.")
    private @Nullable Path classPathPrefix;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = CommandLine.ScopeType.INHERIT,
            description = "Show this help.")
    boolean help;

    @Option(
            names = {"-V", "--version"},
            versionHelp = true,
            description = "Show the version.")
    boolean version;

    @Spec private CommandSpec spec = CommandSpec.create();

    RunCommand(Checkout checkout) {
        this.checkout = checkout;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (!List.of("process", "docker").contains(backend)) {
            throw new IllegalArgumentException(
                    "unknown backend '" + backend + "'; use process or docker");
        }
        if (workloadNames().contains("rocksdb")) {
            return runRocksDb();
        }
        if (workloadNames().contains("shards")) {
            return runShards();
        }
        List<Nemesis> nemeses = Nemeses.parse(nemesis);
        List<Scenario> scenarios = scenarios();
        if (!scenarios.isEmpty()) {
            return runCoordination(scenarios, nemeses);
        }
        // Refuse invalid options before the slow build of the released commit.
        configure(new KvApplication(List.of(), List.of()), nemeses);
        boolean upgrades = nemeses.stream().anyMatch(Nemesis::needsPreviousVersion);
        List<Path> current = currentClassPath();
        List<Path> previous = upgrades ? previousClassPath() : List.of();
        Harness.Builder harness = configure(new KvApplication(current, previous), nemeses);
        if (backend.equals("docker")) {
            harness.backend(KvImage.backend(checkout.serverModule(), current, previous));
        }
        return harness.build().run().passed() ? 0 : 1;
    }

    private List<String> workloadNames() {
        return Stream.of(workload.split(",", -1)).map(String::strip).distinct().toList();
    }

    private void requireOwnProcesses(String name) {
        if (workloadNames().size() > 1) {
            throw new IllegalArgumentException(
                    name + " uses its own server; run other workloads separately");
        }
        if (!backend.equals("process")) {
            throw new IllegalArgumentException(
                    name + " has no container image; use --backend process");
        }
    }

    private int runShards() throws IOException, InterruptedException {
        requireOwnProcesses("shards");
        if (!nemesis.equals("all")
                || spec.commandLine().getParseResult().hasMatchedOption("--nodes")) {
            throw new IllegalArgumentException(
                    "shards chooses its own nodes and faults; omit --nodes and --nemesis");
        }
        var application = new ShardsApplication(ownClassPath());
        Harness.Builder harness = configure(application.harness(), List.of(application.nemesis()));
        return harness.nodes(ShardsApplication.NODES).build().run().passed() ? 0 : 1;
    }

    private int runRocksDb() throws IOException, InterruptedException {
        requireOwnProcesses("rocksdb");
        Harness.Builder harness =
                configure(
                        RocksApplication.harness(ownClassPath()),
                        RocksApplication.nemeses(nemesis));
        return harness.build().run().passed() ? 0 : 1;
    }

    private List<Scenario> scenarios() {
        List<String> names = workloadNames();
        List<Scenario> scenarios =
                CoordinationApplication.scenarios().stream()
                        .filter(scenario -> names.contains(scenario.name()))
                        .toList();
        if (!scenarios.isEmpty() && scenarios.size() < names.size()) {
            throw new IllegalArgumentException(
                    "lock and watch use their own server; run other workloads separately");
        }
        return scenarios;
    }

    private int runCoordination(List<Scenario> scenarios, List<Nemesis> nemeses)
            throws IOException, InterruptedException {
        if (!backend.equals("process")) {
            throw new IllegalArgumentException(
                    "lock and watch have no container image; use --backend process");
        }
        try (var application = new CoordinationApplication(ownClassPath())) {
            Harness.Builder harness = configure(Harness.builder(application, scenarios), nemeses);
            return harness.build().run().passed() ? 0 : 1;
        }
    }

    private Harness.Builder configure(KvApplication application, List<Nemesis> nemeses) {
        return configure(
                Harness.builder(application, KvClient::new).workloads(Workloads.named(workload)),
                nemeses);
    }

    private Harness.Builder configure(Harness.Builder harness, List<Nemesis> nemeses) {
        harness.nodes(nodes)
                .duration(Duration.ofMillis(Math.round(minutes * 60_000)))
                .rate(rate)
                .progress(this::print);
        Optional.ofNullable(seed).ifPresent(harness::seed);
        Optional.ofNullable(minOperations).ifPresent(harness::minOperations);
        Optional.ofNullable(out).ifPresent(harness::directory);
        return skipsUnsupported() ? harness.nemesesIfSupported(nemeses) : harness.nemeses(nemeses);
    }

    private boolean skipsUnsupported() {
        return nemesis.equals("all");
    }

    private String ownClassPath() throws IOException {
        String prefix =
                classPathPrefix == null ? "" : classPathPrefix.toRealPath() + File.pathSeparator;
        return prefix + System.getProperty("java.class.path");
    }

    private List<Path> currentClassPath() throws IOException {
        List<Path> classPath = new ArrayList<>();
        if (classPathPrefix != null) {
            classPath.add(classPathPrefix.toRealPath());
        }
        classPath.addAll(checkout.currentJars());
        return classPath;
    }

    private List<Path> previousClassPath() throws IOException, InterruptedException {
        if (previousLib != null) {
            return Checkout.jarsIn(previousLib);
        }
        try {
            return checkout.releasedJars(this::print);
        } catch (IOException e) {
            if (!skipsUnsupported()) {
                throw e;
            }
            print("Continuing without a previous version: " + e.getMessage());
            return List.of();
        }
    }

    private void print(String line) {
        spec.commandLine().getOut().println(line);
    }

    /** Lists the nemeses in the help. */
    static final class NemesisNames implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return Nemeses.names().iterator();
        }
    }
}
