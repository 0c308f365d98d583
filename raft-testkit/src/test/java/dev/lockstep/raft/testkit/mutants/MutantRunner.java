package dev.lockstep.raft.testkit.mutants;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs tests and seeds against a mutant, and counts a failure only if the original code passes.
 * Every run has its own JVM, so a mutant's threads and hangs cannot affect another. Thread-safe.
 */
final class MutantRunner {
    /** A process that prints nothing for this long is assumed to be stuck. */
    private static final long SILENCE_SECONDS = 1_800;

    static final String SHORT_RUN = "-XX:TieredStopAtLevel=1";
    private static final String LONG_RUN = "-Dlockstep.log=OFF";

    /** How to start a process in a module's directory. */
    private record Jvm(String module, String classPath, String option) {}

    private final Path root;
    private final Jvm testkit;
    private final String classPath;
    private final ClassArchive archive;
    private final Map<String, Boolean> cleanWithout = new ConcurrentHashMap<>();

    /**
     * @param root the repository root
     * @param classPath the tests and the code under test
     */
    MutantRunner(Path root, String classPath) {
        this.root = root;
        this.classPath = classPath;
        this.testkit = new Jvm("raft-testkit", classPath, LONG_RUN);
        this.archive = new ClassArchive(root, classPath);
    }

    /**
     * The result of a search for a failure.
     *
     * @param by the test or seed that failed, or null if none did
     * @param seeds the number of seeds run
     * @param cpuSeconds the CPU time of all threads, including JVM startup
     * @param timedOut whether the failure may be due to a busy machine
     */
    record Result(@Nullable String by, long seeds, double cpuSeconds, boolean timedOut) {
        Result(@Nullable String by, long seeds, double cpuSeconds) {
            this(by, seeds, cpuSeconds, false);
        }

        boolean isCaught() {
            return by != null;
        }
    }

    /** Returns a module's test class path, which {@code raft-testkit/mutants} has listed. */
    String classPathOf(String module) throws IOException {
        Path target = root.resolve(module).resolve("target");
        return String.join(
                File.pathSeparator,
                target.resolve("test-classes").toString(),
                target.resolve("classes").toString(),
                Files.readString(target.resolve("mutants.libraries")).strip(),
                classPath);
    }

    /** Runs the test that the mutant names, or else its hints until one fails. */
    Result byNamedTests(Mutant mutant, Path classes) throws IOException, InterruptedException {
        double used = 0;
        for (NamedTest test : mutant.test() == null ? mutant.hints() : List.of(mutant.test())) {
            String name;
            try {
                name = test.qualifiedName(root);
            } catch (IllegalArgumentException e) {
                if (mutant.test() != null) {
                    throw e;
                }
                System.err.println(mutant + " has an outdated hint: " + e.getMessage());
                continue;
            }
            Jvm jvm = new Jvm(test.module(), classPathOf(test.module()), SHORT_RUN);
            Result result =
                    run(jvm, classes, List.of("tests", name), classes.resolveSibling("tests.log"));
            used += result.cpuSeconds();
            if (result.isCaught() && isDueToMutant(jvm, classes, name, result)) {
                return new Result(withoutPackage(result.by()), 0, used);
            }
        }
        return new Result(null, 0, used);
    }

    private static String withoutPackage(String test) {
        return test.replaceFirst("^([a-z]\\w*\\.)+", "");
    }

    /**
     * Returns whether a test that failed passes without the mutant. After a timeout it must pass
     * now, not only earlier, and then fail with the mutant a second time.
     */
    private boolean isDueToMutant(Jvm jvm, Path classes, String test, Result failure)
            throws IOException, InterruptedException {
        List<String> arguments = List.of("tests", test);
        if (!failure.timedOut()) {
            return isClean(jvm, classes, test, arguments);
        }
        return runWithout(jvm, classes, test, arguments)
                && run(jvm, classes, arguments, classes.resolveSibling("repeat.log")).isCaught();
    }

    /** Runs the candidate tests until one fails. */
    Result bySearch(Mutant mutant, Path classes) throws IOException, InterruptedException {
        List<String> tests = new CandidateTests(root).forMutant(mutant);
        Path log = classes.resolveSibling("tests.log");
        double used = 0;
        while (true) {
            List<String> arguments = new ArrayList<>(List.of("tests"));
            arguments.addAll(tests);
            Result trail = run(testkit, classes, arguments, log);
            used += trail.cpuSeconds();
            if (trail.by() == null) {
                return new Result(null, 0, used);
            }
            String failed = trail.by().replaceFirst("(?s)[#,].*", "");
            int at = tests.indexOf(failed);
            if (at < 0) {
                throw new IllegalStateException("the test process did not start; see " + log);
            }
            if (isDueToMutant(testkit, classes, failed, trail)) {
                return new Result(withoutPackage(trail.by()), 0, used);
            }
            tests = tests.subList(at + 1, tests.size());
        }
    }

    /** Runs consecutive seeds until one fails or the CPU budget is spent. */
    Result bySeeds(Path classes, long from, long cpuSeconds)
            throws IOException, InterruptedException {
        Path log = classes.resolveSibling("seeds.log");
        long next = from;
        double used = 0;
        while (true) {
            Result trail =
                    run(testkit, classes, seeds(next, Integer.MAX_VALUE, cpuSeconds - used), log);
            used += trail.cpuSeconds();
            next += trail.seeds();
            long last = next - 1;
            if (trail.by() == null
                    || isClean(
                            testkit, classes, "seed " + last, seeds(last, 1, Integer.MAX_VALUE))) {
                return new Result(trail.by(), next - from, used);
            }
        }
    }

    private static List<String> seeds(long from, long most, double cpuSeconds) {
        return List.of(
                "seeds",
                Long.toString(from),
                Long.toString(most),
                Long.toString((long) cpuSeconds));
    }

    /** Returns the tests and seeds that were ignored because they also fail without a mutant. */
    SortedSet<String> failingWithout() {
        TreeSet<String> failing = new TreeSet<>();
        cleanWithout.forEach(
                (what, clean) -> {
                    if (!clean) {
                        failing.add(what);
                    }
                });
        return failing;
    }

    private boolean isClean(Jvm jvm, Path classes, String what, List<String> arguments)
            throws IOException, InterruptedException {
        Boolean clean = cleanWithout.get(what);
        return clean == null ? runWithout(jvm, classes, what, arguments) : clean;
    }

    private boolean runWithout(Jvm jvm, Path classes, String what, List<String> arguments)
            throws IOException, InterruptedException {
        boolean clean =
                !run(jvm, null, arguments, classes.resolveSibling("without.log")).isCaught();
        // A test that has failed once without a mutant proves nothing afterwards.
        return cleanWithout.merge(what, clean, Boolean::logicalAnd);
    }

    private Result run(Jvm jvm, @Nullable Path classes, List<String> arguments, Path log)
            throws IOException, InterruptedException {
        String path =
                Stream.of(
                                archive.libraries(),
                                classes == null ? "" : classes.toString(),
                                jvm.classPath())
                        .flatMap(part -> Stream.of(part.split(File.pathSeparator)))
                        .filter(entry -> !entry.isEmpty())
                        .distinct()
                        .collect(Collectors.joining(File.pathSeparator));
        List<String> command = MutantProcess.command(root);
        command.addAll(
                List.of(
                        archive.option(),
                        jvm.option(),
                        "-cp",
                        path,
                        MutantProcess.class.getName()));
        command.addAll(arguments);
        Files.createDirectories(log.getParent());
        Process process =
                new ProcessBuilder(command)
                        .directory(root.resolve(jvm.module()).toFile())
                        .redirectError(log.toFile())
                        .start();
        Watchdog watch = new Watchdog(process);
        watch.start();
        String at = "the start";
        double cpuSeconds = 0;
        try (BufferedReader lines =
                new BufferedReader(
                        new java.io.InputStreamReader(
                                process.getInputStream(), StandardCharsets.UTF_8))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                watch.heard();
                if (!line.startsWith(MutantProcess.MARK)) {
                    continue;
                }
                String[] fields = line.substring(MutantProcess.MARK.length()).split("\t", -1);
                cpuSeconds = Double.parseDouble(fields[1]);
                long count = Long.parseLong(fields[2]);
                switch (fields[0]) {
                    case MutantProcess.AT -> at = fields[3];
                    case MutantProcess.CAUGHT -> {
                        return new Result(fields[3], count, cpuSeconds);
                    }
                    case MutantProcess.TIMED_OUT -> {
                        return new Result(fields[3], count, cpuSeconds, true);
                    }
                    case MutantProcess.MISMATCH ->
                            throw new IllegalStateException(
                                    "the classes do not match; rebuild them, and see " + log);
                    case MutantProcess.CLEAN -> {
                        return new Result(null, count, cpuSeconds);
                    }
                    default -> throw new IllegalStateException(line);
                }
            }
        } finally {
            watch.interrupt();
            process.destroyForcibly();
        }
        // A mutant may also exhaust memory or deadlock.
        return new Result(
                at + ", where the process ended with " + process.waitFor(), 1, cpuSeconds, true);
    }

    private static final class Watchdog extends Thread {
        private final Process process;
        private volatile long heardNanos = System.nanoTime();

        Watchdog(Process process) {
            super("watch");
            setDaemon(true);
            this.process = process;
        }

        void heard() {
            heardNanos = System.nanoTime();
        }

        @Override
        public void run() {
            try {
                while (!process.waitFor(1, TimeUnit.SECONDS)) {
                    if (System.nanoTime() - heardNanos > SILENCE_SECONDS * 1_000_000_000L) {
                        process.destroyForcibly();
                    }
                }
            } catch (InterruptedException e) {
                return; // the process has reported its result
            }
        }
    }
}
