import java.io.IOException;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestTag;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * Runs the tests of the released module in the working directory. The script {@code released-tests}
 * starts it.
 */
final class ReleasedTests implements TestExecutionListener {
    private final Path directory = Path.of("").toAbsolutePath();
    private final String module = directory.getFileName().toString();
    private final ReleasedApi api = new ReleasedApi(directory);
    private final PrintStream report;
    private final Pattern wanted;
    private final boolean withSlow;
    private final Set<String> exclusions = new TreeSet<>();
    private final Set<String> matchedExclusions = new TreeSet<>();
    private int excluded;
    private int passed;
    private int failed;
    private int unlinked;
    private volatile boolean helperThreadDidNotLink;

    private ReleasedTests(PrintStream report, Pattern wanted, boolean withSlow) throws IOException {
        this.report = report;
        this.wanted = wanted;
        this.withSlow = withSlow;
    }

    /**
     * Takes the working tree, the report, the exclusions, the pattern, and whether to run slow
     * tests.
     */
    public static void main(String[] args) throws Exception {
        PrintStream report = new PrintStream(args[1]);
        int status;
        try {
            status =
                    new ReleasedTests(
                                    report, Pattern.compile(args[3]), Boolean.parseBoolean(args[4]))
                            .run(Path.of(args[0]), args[2]);
        } catch (IllegalArgumentException e) {
            report.println(e.getMessage());
            status = 2;
        }
        System.exit(status); // A failed test may have left threads.
    }

    private int run(Path root, String exclusionLines) throws Exception {
        List<String> classes = ReleasedApi.classesIn(directory.resolve("target/test-classes"));
        requireTodaysClasses(root);
        exclusionLines.lines().forEach(exclusions::add);

        var request =
                LauncherDiscoveryRequestBuilder.request()
                        .filters((PostDiscoveryFilter) this::filter);
        List<String> tests = classes.stream().filter(name -> name.matches("[^$]*Test")).toList();
        List<String> selected = new ArrayList<>();
        for (String name : tests) {
            if ((api.isInUnexportedPackage(name) && !usesAHost(name)) || !links(name)) {
                System.out.println("SKIPPED " + name);
            } else {
                selected.add(name);
                request.selectors(DiscoverySelectors.selectClass(name));
            }
        }
        // A test that hangs on today's jars must fail, and not block the run.
        request.configurationParameter("junit.jupiter.execution.timeout.default", "5m");
        Launcher launcher = LauncherFactory.create();
        TestPlan plan = launcher.discover(request.build());
        exclusions.removeAll(matchedExclusions);
        if (!exclusions.isEmpty()) {
            throw new IllegalArgumentException(
                    module + ": these exclusions match no selected test: " + exclusions);
        }
        long start = System.nanoTime();
        Thread testThread = Thread.currentThread();
        Thread.setDefaultUncaughtExceptionHandler(
                (thread, failure) -> {
                    failure.printStackTrace();
                    if (api.isChangedInternal(failure)) {
                        helperThreadDidNotLink = true;
                        testThread.interrupt(); // The test would wait for that thread in vain.
                    }
                });
        launcher.execute(plan, this);
        report.printf(
                "%s: %d classes selected, %d skipped; %d tests passed, %d failed, %d excluded, %d"
                        + " need former internals; %d s%n",
                module,
                selected.size(),
                tests.size() - selected.size(),
                passed,
                failed,
                excluded,
                unlinked,
                (System.nanoTime() - start) / 1_000_000_000);
        return failed == 0 ? 0 : 1;
    }

    private boolean usesAHost(String name) throws IOException {
        Path file =
                directory.resolve("target/test-classes").resolve(name.replace('.', '/') + ".class");
        return Files.readString(file, StandardCharsets.ISO_8859_1).contains("raft/node/RaftHost;");
    }

    /**
     * Returns false if JUnit could not inspect the class, because its declarations name a former
     * internal.
     */
    private boolean links(String name) throws ClassNotFoundException {
        try {
            Class<?> type = Class.forName(name, false, ClassLoader.getSystemClassLoader());
            type.getDeclaredMethods();
            type.getDeclaredFields();
            return true;
        } catch (LinkageError e) {
            if (api.isChangedInternal(e)) {
                return false;
            }
            throw e;
        }
    }

    /**
     * Fails unless every class of Lockstep can only come from a jar of the working tree. The
     * exceptions are the tests, and the fixtures that they share with other modules.
     */
    private void requireTodaysClasses(Path root) throws IOException {
        Pattern tests =
                Pattern.compile(
                        Pattern.quote(ReleasedApi.ROOT.toUri().getPath())
                                + "([a-z/-]+/target/test-classes)/.*");
        List<String> testClasses = new ArrayList<>();
        String jars =
                "file:"
                        + Pattern.quote(root.toUri().getPath())
                        + "[a-z/-]+(?<!/target)/target/[^/]+\\.jar!/.*";
        for (URL source : Collections.list(ClassLoader.getSystemResources("dev/lockstep"))) {
            String path =
                    URLDecoder.decode(source.getPath().replace("+", "%2B"), StandardCharsets.UTF_8);
            Matcher ofTests = tests.matcher(path);
            if (ofTests.matches()) {
                testClasses.addAll(
                        ReleasedApi.classesIn(ReleasedApi.ROOT.resolve(ofTests.group(1))));
            } else if (!path.matches(jars)) {
                throw new IllegalArgumentException(
                        "The class path has classes that are not today's: " + path);
            }
        }
        for (String name : testClasses) {
            if (Collections.list(ClassLoader.getSystemResources(name.replace('.', '/') + ".class"))
                            .size()
                    > 1) {
                throw new IllegalArgumentException("A released test class hides today's " + name);
            }
        }
    }

    private FilterResult filter(TestDescriptor test) {
        if (!(test.getSource().orElse(null) instanceof MethodSource method)) {
            return FilterResult.included(null);
        }
        String name = nameOf(method);
        List<String> matches = new ArrayList<>(List.of(name, name.replaceFirst("[$#].*", "")));
        matches.retainAll(exclusions);
        matchedExclusions.addAll(matches);
        boolean isWanted =
                wanted.matcher(method.getClassName() + "#" + method.getMethodName()).find()
                        && !test.getTags().contains(TestTag.create("long"))
                        && (withSlow || !test.getTags().contains(TestTag.create("slow")));
        if (isWanted && !matches.isEmpty()) {
            excluded++;
        }
        return FilterResult.includedIf(isWanted && matches.isEmpty());
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        helperThreadDidNotLink = false;
        Thread.interrupted();
        System.out.println("STARTED " + nameOf(test) + " at " + LocalTime.now());
    }

    @Override
    public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (result.getStatus() == TestExecutionResult.Status.FAILED) {
            Throwable failure = result.getThrowable().orElseThrow();
            if (helperThreadDidNotLink || api.isChangedInternal(failure)) {
                unlinked++;
                System.out.println("SKIPPED " + nameOf(test) + ": " + failure);
                return;
            }
            failed++;
            String message = failure.toString().replaceAll("\\s+", " ");
            report.printf("FAILED %s %s: %.300s%n", module, nameOf(test), message);
            System.out.println("FAILED " + nameOf(test));
            failure.printStackTrace(System.out);
        } else if (test.isTest() && result.getStatus() == TestExecutionResult.Status.SUCCESSFUL) {
            passed++;
        }
    }

    private static String nameOf(TestIdentifier test) {
        return test.getSource().orElse(null) instanceof MethodSource method
                ? nameOf(method)
                : test.getDisplayName();
    }

    private static String nameOf(MethodSource method) {
        return method.getClassName().replaceFirst(".*\\.", "") + "#" + method.getMethodName();
    }
}
