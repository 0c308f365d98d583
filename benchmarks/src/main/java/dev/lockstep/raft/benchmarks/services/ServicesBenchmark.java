package dev.lockstep.raft.benchmarks.services;

import dev.lockstep.raft.benchmarks.process.ChildJvm;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Measures what three services cost on the working tree and on earlier commits. Each commit runs
 * with its own libraries. {@link Trial} has the steps, and {@link Figure} the results.
 */
public final class ServicesBenchmark {
    private static final String USAGE =
            """
            Usage: benchmarks/run services DIRECTORY [COMMIT...] [OPTION...]

              COMMIT                        the hash of a commit, from release 0.5 on
              --services=queue,json,locks   the services to run
              --seconds=72                  the length of each load, up to 9999; json runs 1.5 times as long
              --store-mb=100                the size of the queue's store, from 10 to 99999\
            """;
    private static final String CURRENT = "current";

    private final Path releases = Path.of(System.getProperty("releases", ".")).toAbsolutePath();
    private final Map<String, String> classPaths =
            new LinkedHashMap<>(Map.of(CURRENT, ChildJvm.ownClassPath()));
    private List<String> services = Service.NAMES;
    private int seconds = 72;
    private int storeMb = 100;

    private ServicesBenchmark() {}

    /** Exits with 1 if a service fails on the working tree, and with 2 for an invalid argument. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        if (List.of(arguments).contains("--help")) {
            System.out.println(USAGE);
            return;
        }
        ServicesBenchmark benchmark = new ServicesBenchmark();
        try {
            if (arguments.length == 0 || arguments[0].startsWith("--")) {
                throw new IllegalArgumentException("the first argument must be a directory");
            }
            Stream.of(arguments).skip(1).forEach(benchmark::parse);
        } catch (IllegalArgumentException e) {
            System.err.println(e.getMessage() + "\n" + USAGE);
            System.exit(2);
        }
        Path directory =
                Files.createTempDirectory(
                        Files.createDirectories(Path.of(arguments[0])).toAbsolutePath(), "run-");
        System.err.println("results.md and the logs will be in " + directory);
        System.exit(benchmark.run(directory) ? 0 : 1);
    }

    private void parse(String argument) {
        String value = argument.substring(argument.indexOf('=') + 1);
        List<String> names = Stream.of(value.split(",", -1)).distinct().toList();
        if (argument.matches("--seconds=[1-9]\\d{0,3}")) {
            seconds = Integer.parseInt(value);
        } else if (argument.matches("--store-mb=[1-9]\\d{1,4}")) {
            storeMb = Integer.parseInt(value);
        } else if (argument.startsWith("--services=") && Service.NAMES.containsAll(names)) {
            services = names;
        } else if (Files.isDirectory(releases.resolve(argument).resolve("services-lib"))) {
            // The script puts the benchmark's own classes first.
            String own = ChildJvm.ownClassPath().split(File.pathSeparator, -1)[0];
            classPaths.put(
                    argument,
                    own
                            + File.pathSeparator
                            + releases.resolve(argument).resolve("services-lib/*"));
        } else {
            throw new IllegalArgumentException(
                    "'" + argument + "' is neither a valid option nor the hash of a commit");
        }
    }

    private boolean run(Path directory) throws IOException, InterruptedException {
        boolean passed = true;
        String report =
                "# Services: "
                        + seconds
                        + " s of load (json 1.5 times that), with a store of "
                        + storeMb
                        + " MB\n\n";
        for (String service : services) {
            // Its restarts take about 20 s each, and the load must last until the member has
            // joined.
            int loadSeconds = service.equals("json") ? seconds * 3 / 2 : seconds;
            Map<String, Result> results = new LinkedHashMap<>();
            for (var entry : classPaths.entrySet()) {
                String version = entry.getKey();
                System.err.print(service + " on " + version + ": ");
                try (Cluster cluster =
                        new Cluster(
                                directory.resolve(service).resolve(version),
                                entry.getValue(),
                                service,
                                storeMb,
                                loadSeconds)) {
                    Result result = new Trial(cluster, Duration.ofSeconds(loadSeconds)).run();
                    System.err.println(Report.outcome(result));
                    results.put(version, result);
                    passed &= result.problem() == null || !version.equals(CURRENT);
                }
                Files.writeString(
                        directory.resolve("results.md"), report + Report.of(service, results));
            }
            report += Report.of(service, results);
        }
        System.out.print(report);
        return passed;
    }
}
