package dev.lockstep.raft.testkit.mutants;

import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code raft-testkit/mutants}, which reports the test and the seed that catch each
 * mutant.
 *
 * <p>The tests that a mutant names run first. If its hints miss, the runner searches the protocol
 * tests and scenarios, then the runtime, storage and host tests; a storage mutant starts with the
 * storage tests. If no test fails, seeds run for up to 60 CPU minutes ({@code --budget}). {@code
 * --beside 30} also gives a caught mutant 30 CPU seconds of seeds, to show what the simulator finds
 * alone.
 *
 * <p>A failure counts only if the same test or seed passes without the mutant, which is checked
 * once per run. A test's timeout or crash may be due to a busy machine, so that test must then pass
 * without the mutant and fail with it again. Each of these runs has its own JVM. Only the edited
 * files are compiled, or their whole modules if a signature or a constant changes. Maven runs first
 * if a source has changed, unless {@code --no-build} is given.
 *
 * <p>Each output row names the failing test and seed and their CPU time, including JVM startup.
 * Rows appear as mutants finish, so a selection such as {@code 400-9999} resumes an interrupted
 * run.
 *
 * <p>The exit status is 1 if a mutant survives, and 2 if one cannot be run.
 */
final class Mutants {
    private static final String USAGE =
            """
            usage: raft-testkit/mutants [options] [numbers]
              numbers          Mutants to run, such as 3 9b 14-20. Default: all in raft-testkit/mutants.d.
              --simulate-only  Run simulation seeds but no tests.
              --tests-only     Run tests but no simulation seeds.
              --no-search      Run only the tests that the mutants name in '?' and '~' lines.
              --no-build       Use the compiled classes as they are, without running Maven.
              --jobs N         Mutants to run at once. Default: 1.
              --budget M       CPU minutes of seeds for a mutant that no test catches. Default: 60.
              --beside S       CPU seconds of seeds for a mutant that a test catches. Default: 0.
              --from N         First seed. Default: 1.
              --shuffle SEED   Run the mutants in the random order of this seed.
              --minutes M      Start no further mutant after M minutes. Default: no limit.
              --list           List the mutants without running them.
              --compile-only   Only compile each mutant, into raft-testkit/target/mutants/NUMBER/classes.
            """;

    private static final String ROW = "%4s  %-58s  %-66s %8s  %10s %6s %8s%n";

    private final Path root = Path.of(System.getProperty("lockstep.root")).toAbsolutePath();
    private final PrintStream out;
    private boolean tests = true;
    private boolean seeds = true;
    private boolean search = true;
    private int jobs = 1;
    private boolean list;
    private boolean compileOnly;
    private long budgetSeconds = 3_600;
    private long besideSeconds;
    private long from = 1;
    private @Nullable Random shuffle;
    private long limitNanos = Long.MAX_VALUE;
    private final List<String> wanted = new ArrayList<>();
    private final List<Row> rows = new CopyOnWriteArrayList<>();
    private final List<String> broken = new CopyOnWriteArrayList<>();

    /** By class path. A compiler is reused because it keeps its libraries open. */
    private final Map<String, MutantCompiler> compilers = new HashMap<>();

    private record Row(Mutant mutant, MutantRunner.Result tests, MutantRunner.Result seeds) {
        boolean isCaught() {
            return tests.isCaught() || seeds.isCaught();
        }

        /** Returns the CPU time until the first failure. */
        double neededSeconds() {
            return tests.isCaught() ? tests.cpuSeconds() : tests.cpuSeconds() + seeds.cpuSeconds();
        }
    }

    private Mutants(PrintStream out) {
        this.out = out;
    }

    public static void main(String[] arguments) throws Exception {
        System.exit(new Mutants(System.out).run(arguments));
    }

    private int run(String[] arguments) throws IOException, InterruptedException {
        if (List.of(arguments).contains("--help")) {
            out.print(USAGE);
            return 0;
        }
        try {
            read(arguments);
        } catch (IllegalArgumentException e) {
            out.print(e.getMessage() + "\n" + USAGE);
            return 2;
        }
        List<Mutant> mutants =
                Mutant.in(root.resolve("raft-testkit/mutants.d")).stream()
                        .filter(this::isWanted)
                        .collect(Collectors.toCollection(ArrayList::new));
        if (shuffle != null) {
            Collections.shuffle(mutants, shuffle);
        }
        if (mutants.isEmpty()) {
            out.println("raft-testkit/mutants.d has none of " + wanted);
            return 2;
        }
        if (list) {
            mutants.forEach(mutant -> out.printf("%4s  %s%n", mutant.id(), mutant.title()));
            return 0;
        }
        MutantRunner hunter = new MutantRunner(root, System.getProperty("java.class.path"));
        try {
            if (compileOnly) {
                for (Mutant mutant : mutants) {
                    out.println(mutant + ": " + compile(hunter, mutant));
                }
                return 0;
            }
            evaluate(hunter, mutants);
        } catch (IllegalArgumentException | IllegalStateException e) {
            out.println(e.getMessage());
            return 2;
        }
        if (!hunter.failingWithout().isEmpty()) {
            out.println(
                    "ignored because they also fail without a mutant: " + hunter.failingWithout());
        }
        out.println(sum());
        if (!broken.isEmpty()) {
            out.println("could not be run: " + String.join(" ", broken));
            return 2;
        }
        return rows.stream().allMatch(Row::isCaught) ? 0 : 1;
    }

    private void read(String[] arguments) {
        for (int i = 0; i < arguments.length; i++) {
            switch (arguments[i]) {
                case "--simulate-only" -> tests = false;
                case "--tests-only" -> seeds = false;
                case "--no-search" -> {
                    search = false;
                    seeds = false;
                }
                case "--no-build" -> {} // handled by the script
                case "--jobs" -> jobs = Math.max(1, (int) number(arguments, ++i));
                case "--shuffle" -> shuffle = new Random((long) number(arguments, ++i));
                case "--minutes" -> limitNanos = (long) (60e9 * number(arguments, ++i));
                case "--list" -> list = true;
                case "--compile-only" -> compileOnly = true;
                case "--budget" -> budgetSeconds = (long) (60 * number(arguments, ++i));
                case "--beside" -> besideSeconds = (long) number(arguments, ++i);
                case "--from" -> from = (long) number(arguments, ++i);
                default -> {
                    if (!arguments[i].matches("\\d+[a-z]?|\\d+-\\d+")) {
                        throw new IllegalArgumentException(
                                "unknown argument '" + arguments[i] + "'");
                    }
                    wanted.add(arguments[i]);
                }
            }
        }
    }

    private static double number(String[] arguments, int i) {
        if (i == arguments.length || !arguments[i].matches("\\d+(\\.\\d+)?")) {
            throw new IllegalArgumentException(arguments[i - 1] + " requires a number");
        }
        return Double.parseDouble(arguments[i]);
    }

    private boolean isWanted(Mutant mutant) {
        return wanted.isEmpty()
                || wanted.stream()
                        .anyMatch(
                                w -> {
                                    int dash = w.indexOf('-');
                                    if (dash > 0) {
                                        return mutant.number()
                                                        >= Integer.parseInt(w.substring(0, dash))
                                                && mutant.number()
                                                        <= Integer.parseInt(w.substring(dash + 1));
                                    }
                                    return w.equals(mutant.id())
                                            || w.equals(Integer.toString(mutant.number()));
                                });
    }

    private void evaluate(MutantRunner hunter, List<Mutant> mutants)
            throws IOException, InterruptedException {
        for (Mutant mutant : mutants) {
            mutant.applyTo(root); // fail early if a mutant no longer applies
        }
        out.printf(ROW, "no", "mutant", "caught by test", "core-s", "by seed", "seeds", "core-s");
        new ClassArchive(root, System.getProperty("java.class.path")).create();
        ExecutorService workers = Executors.newFixedThreadPool(jobs);
        long start = System.nanoTime();
        for (Mutant mutant : mutants) {
            workers.execute(
                    () -> {
                        if (System.nanoTime() - start < limitNanos) {
                            evaluateOrReport(hunter, mutant);
                        }
                    });
        }
        workers.shutdown();
        workers.awaitTermination(Long.MAX_VALUE, TimeUnit.SECONDS);
    }

    private void evaluateOrReport(MutantRunner hunter, Mutant mutant) {
        try {
            evaluate(hunter, mutant, compile(hunter, mutant));
        } catch (IOException | InterruptedException | RuntimeException | Error e) {
            broken.add(mutant.id());
            out.println(mutant + " could not be run: " + e);
        }
    }

    private synchronized Path compile(MutantRunner runner, Mutant mutant) throws IOException {
        Path classes = root.resolve("raft-testkit/target/mutants/" + mutant.id() + "/classes");
        delete(classes.getParent());
        NamedTest test = mutant.test();
        String classPath =
                test == null
                        ? System.getProperty("java.class.path")
                        : runner.classPathOf(test.module());
        compilers
                .computeIfAbsent(classPath, path -> new MutantCompiler(root, path))
                .compile(mutant, classes);
        return classes;
    }

    private void evaluate(MutantRunner hunter, Mutant mutant, Path classes)
            throws IOException, InterruptedException {
        MutantRunner.Result byTests = new MutantRunner.Result(null, 0, 0);
        if (tests) {
            byTests = hunter.byNamedTests(mutant, classes);
        }
        if (tests && search && mutant.test() == null && !byTests.isCaught()) {
            MutantRunner.Result found = hunter.bySearch(mutant, classes);
            byTests =
                    new MutantRunner.Result(
                            found.by(), 0, byTests.cpuSeconds() + found.cpuSeconds());
        }
        MutantRunner.Result bySeeds = new MutantRunner.Result(null, 0, 0);
        long budget = byTests.isCaught() ? besideSeconds : budgetSeconds;
        if (seeds && mutant.isSimulated() && budget > 0) {
            bySeeds = hunter.bySeeds(classes, from, budget);
        }
        Row row = new Row(mutant, byTests, bySeeds);
        rows.add(row);
        out.printf(
                ROW,
                mutant.id(),
                mutant.title(),
                tests ? shown(byTests) : "",
                tests ? seconds(byTests.cpuSeconds()) : "",
                seeds ? shown(bySeeds) : "",
                seeds ? bySeeds.seeds() : "",
                seeds ? seconds(bySeeds.cpuSeconds()) : "");
        out.flush();
    }

    private static String shown(MutantRunner.Result trail) {
        return trail.by() == null ? "-" : trail.by();
    }

    private static String seconds(double value) {
        return String.format(Locale.ROOT, "%.1f", value);
    }

    private String sum() {
        List<Row> caught =
                rows.stream()
                        .filter(Row::isCaught)
                        .sorted((a, b) -> Double.compare(a.neededSeconds(), b.neededSeconds()))
                        .toList();
        List<Row> survivors = rows.stream().filter(row -> !row.isCaught()).toList();
        StringBuilder text = new StringBuilder();
        text.append(
                String.format(Locale.ROOT, "%d of %d mutants caught", caught.size(), rows.size()));
        if (!survivors.isEmpty()) {
            text.append(
                    survivors.stream()
                            .map(row -> row.mutant.id())
                            .collect(Collectors.joining(" ", ", not caught: ", "")));
        }
        if (!caught.isEmpty()) {
            Row worst = caught.get(caught.size() - 1);
            text.append(
                    String.format(
                            Locale.ROOT,
                            "; core-seconds needed: median %.1f, worst %.1f (%s)",
                            caught.get((caught.size() - 1) / 2).neededSeconds(),
                            worst.neededSeconds(),
                            worst.mutant.id()));
        }
        if (tests && seeds) {
            text.append(
                    String.format(
                            Locale.ROOT,
                            "; %d by tests, %d by seeds",
                            rows.stream().filter(row -> row.tests.isCaught()).count(),
                            rows.stream().filter(row -> row.seeds.isCaught()).count()));
        }
        return text.toString();
    }

    private static void delete(Path folder) throws IOException {
        if (!Files.exists(folder)) {
            return;
        }
        try (Stream<Path> tree = Files.walk(folder)) {
            tree.sorted((a, b) -> b.compareTo(a)).map(Path::toFile).forEach(File::delete);
        }
    }
}
