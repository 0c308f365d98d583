package dev.lockstep.raft.harness.memory;

import dev.lockstep.raft.harness.memory.SmallHeapHost.Step;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** Runs a {@link SmallHeapHost} in a JVM with a heap of 128 MiB. */
final class HostProcess {
    /** The JVM exits only for its own errors; a lack of direct memory is merely thrown. */
    private static final Pattern OUT_OF_MEMORY = Pattern.compile("OutOf(Direct)?MemoryError");

    private final String node;
    private final Path log;
    private final ProcessBuilder command;
    private final Runnable changed;
    private final Semaphore finishedSteps = new Semaphore(0);
    private int requestedSteps;
    private volatile boolean outOfMemory;
    private Process process;
    private Thread reader;

    /** {@code changed} runs when the host finishes a step, runs out of memory or exits. */
    HostProcess(
            HeapPlan plan,
            String node,
            Path root,
            String peers,
            String clientAddress,
            Runnable changed) {
        this.changed = changed;
        this.node = node;
        log = root.resolve(node + ".log");
        command =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Xmx128m",
                                "-XX:+ExitOnOutOfMemoryError",
                                "-XX:+HeapDumpOnOutOfMemoryError",
                                "-XX:HeapDumpPath=" + root.resolve(node + ".hprof"),
                                "-XX:+Use" + plan.collector() + "GC",
                                "-XX:TieredStopAtLevel=1",
                                "-Dlogback.configurationFile="
                                        + System.getProperty("logback.configurationFile", ""),
                                "-cp",
                                System.getProperty("java.class.path")
                                        + File.pathSeparator
                                        + System.getProperty("jdk.module.path", ""),
                                SmallHeapHost.class.getName(),
                                Long.toString(plan.seed()),
                                node,
                                root.resolve(node).toString(),
                                peers,
                                clientAddress)
                        .redirectErrorStream(true);
    }

    void start() throws IOException {
        finishedSteps.drainPermits();
        requestedSteps = 0;
        Process started = command.start();
        process = started;
        var unused = started.onExit().thenRun(changed);
        reader = new Thread(() -> copyOutput(started), node + "-output");
        reader.start();
    }

    private void copyOutput(Process from) {
        try (BufferedReader in = from.inputReader(StandardCharsets.UTF_8);
                Writer out =
                        Files.newBufferedWriter(
                                log, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            out.write("process started\n");
            for (String line; (line = in.readLine()) != null; ) {
                out.write(line + "\n");
                out.flush();
                if (line.equals(SmallHeapHost.DONE)) {
                    finishedSteps.release();
                    changed.run();
                } else if (OUT_OF_MEMORY.matcher(line).find()) {
                    outOfMemory = true;
                    changed.run();
                }
            }
        } catch (IOException ignored) {
            // Killing the process closes its output.
        }
    }

    void request(Step step) throws IOException {
        check();
        requestedSteps++;
        process.getOutputStream().write((step + "\n").getBytes(StandardCharsets.UTF_8));
        process.getOutputStream().flush();
    }

    boolean hasFinishedSteps() {
        return finishedSteps.availablePermits() == requestedSteps;
    }

    /** Fails if the host ran out of memory, or exited without being killed. */
    void check() {
        if (outOfMemory) {
            throw new AssertionError(node + " ran out of memory");
        }
        if (process != null && !process.isAlive()) {
            throw new AssertionError(node + " exited with status " + process.exitValue());
        }
    }

    void kill() throws InterruptedException {
        if (process != null) {
            if (outOfMemory) {
                process.waitFor(10, TimeUnit.SECONDS); // for the heap dump
            }
            process.destroyForcibly().waitFor();
            reader.join();
            process = null;
        }
    }

    String lastOutput(int lines) throws IOException {
        List<String> all = Files.exists(log) ? Files.readAllLines(log) : List.of();
        List<String> last = all.subList(Math.max(0, all.size() - lines), all.size());
        return log + ":\n" + String.join("\n", last) + "\n";
    }
}
