package dev.lockstep.raft.testkit.mutants;

import dev.lockstep.raft.testkit.RaftSimulation;
import dev.lockstep.raft.testkit.SimulationFailure;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * The child process of {@link MutantRunner}: runs tests or seeds, usually against a mutant's
 * classes, until the first failure. A watchdog counts an endless loop as a failure.
 */
final class MutantProcess {
    /** The prefix of lines that {@link MutantRunner} parses. */
    static final String MARK = "#hunt ";

    static final String AT = "at";
    static final String CAUGHT = "caught";
    static final String CLEAN = "clean";

    /** A failure that a busy machine can also cause. */
    static final String TIMED_OUT = "timed out";

    /** A failure that is due to classes compiled from different sources. */
    static final String MISMATCH = "mismatch";

    private static final Pattern TIMEOUT = Pattern.compile("(?i)time(d ?)?out|deadline|within");

    /** A test class or seed that exceeds this is assumed to loop forever. */
    private static final long LONGEST_CPU_SECONDS = 180;

    private static final PostDiscoveryFilter ALL_METHODS = test -> FilterResult.includedIf(true);

    private final PrintStream out;
    private volatile String at = "the start";
    private volatile long atSince;

    private MutantProcess(PrintStream out) {
        this.out = out;
    }

    /** Returns the start of a command line, to which the caller adds. */
    static List<String> command(Path root) {
        return new ArrayList<>(
                List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-ea",
                        "-Xmx1g",
                        "-XX:+UseSerialGC",
                        "-Dio.netty.leakDetection.level=paranoid", // LeakChecked requires it
                        "-Dlogback.configurationFile=" + root.resolve(".mvn/logback-test.xml")));
    }

    /** Takes {@code tests CLASS[#METHOD]...} or {@code seeds FIRST MAX-COUNT MAX-CPU-SECONDS}. */
    public static void main(String[] arguments) {
        MutantProcess hunt = new MutantProcess(System.out);
        System.setOut(System.err); // keep test output out of the parent's input
        hunt.watch();
        List<String> rest = List.of(arguments).subList(1, arguments.length);
        if (arguments[0].equals("tests")) {
            rest.forEach(hunt::test);
            hunt.say(CLEAN, rest.size(), "");
        } else {
            hunt.simulate(
                    Long.parseLong(rest.get(0)),
                    Long.parseLong(rest.get(1)),
                    Long.parseLong(rest.get(2)));
        }
        hunt.end(0);
    }

    private void test(String name) {
        String[] parts = name.split("#", 2);
        begin(parts[0]);
        LauncherDiscoveryRequest request =
                LauncherDiscoveryRequestBuilder.request()
                        .selectors(DiscoverySelectors.selectClass(parts[0]))
                        .filters(parts.length == 1 ? ALL_METHODS : onlyMethod(parts[1]))
                        .build();
        Launcher launcher = LauncherFactory.create();
        launcher.execute(request, new StopAtFailure());
    }

    private static PostDiscoveryFilter onlyMethod(String name) {
        return test ->
                FilterResult.includedIf(
                        test.getSource().orElse(null) instanceof MethodSource method
                                && method.getMethodName().equals(name));
    }

    private final class StopAtFailure implements TestExecutionListener {
        @Override
        public void executionFinished(TestIdentifier test, TestExecutionResult result) {
            if (result.getStatus() == TestExecutionResult.Status.FAILED) {
                caught(at + "#" + nameOf(test), 0, result.getThrowable().orElse(null));
            }
        }

        private String nameOf(TestIdentifier test) {
            String shown = test.getDisplayName().replaceFirst("\\(.*\\)$", "");
            String method =
                    test.getSource()
                            .map(s -> s instanceof MethodSource m ? m.getMethodName() : shown)
                            .orElse(shown);
            return method.equals(shown) ? method : method + " " + shown;
        }
    }

    private void simulate(long from, long most, long cpuSeconds) {
        long seed = from;
        for (; seed < from + most && cpuSeconds() < cpuSeconds; seed++) {
            begin("seed " + seed);
            try {
                new RaftSimulation(seed).run();
            } catch (SimulationFailure failure) {
                caught("seed " + seed, seed - from + 1, failure);
            } catch (RuntimeException | Error broken) {
                caught("seed " + seed, seed - from + 1, broken);
            }
        }
        say(CLEAN, seed - from, "");
    }

    private void begin(String what) {
        at = what;
        atSince = cpuSeconds();
        say(AT, 0, what);
    }

    private void caught(String by, long seeds, Throwable why) {
        if (why != null) {
            why.printStackTrace();
        }
        say(kindOf(why), seeds, by);
        end(0);
    }

    private static String kindOf(Throwable failure) {
        List<Throwable> causes =
                Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                        .limit(100) // causes may form a cycle
                        .toList();
        if (causes.stream().anyMatch(IncompatibleClassChangeError.class::isInstance)) {
            return MISMATCH;
        }
        boolean timedOut = causes.stream().anyMatch(e -> TIMEOUT.matcher(e.toString()).find());
        return timedOut ? TIMED_OUT : CAUGHT;
    }

    /** Halts, so that leftover threads and shutdown hooks cannot delay the exit. */
    private void end(int status) {
        out.flush();
        Runtime.getRuntime().halt(status);
    }

    private synchronized void say(String what, long count, String detail) {
        double seconds = cpuTime().toMillis() / 1e3;
        out.println(MARK + what + "\t" + seconds + "\t" + count + "\t" + detail);
        out.flush();
    }

    private void watch() {
        ScheduledExecutorService watch =
                Executors.newSingleThreadScheduledExecutor(
                        task -> {
                            Thread thread = new Thread(task, "watch");
                            thread.setDaemon(true);
                            return thread;
                        });
        var unused = watch.scheduleAtFixedRate(this::look, 1, 1, TimeUnit.SECONDS);
    }

    private void look() {
        if (cpuSeconds() - atSince > LONGEST_CPU_SECONDS) {
            say(TIMED_OUT, 1, at + ", which did not terminate");
            end(0);
        }
    }

    private static long cpuSeconds() {
        return cpuTime().toSeconds();
    }

    private static Duration cpuTime() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
    }
}
