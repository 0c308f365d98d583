package dev.lockstep.raft.harness.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One run of a node.
 *
 * <p>A watchdog shell sends the signals that Java cannot. It kills the node when its own standard
 * input closes, so the node cannot outlive this JVM, even if it is paused and the JVM is killed.
 */
final class NodeProcess {
    static final boolean CAN_SIGNAL = Files.isExecutable(Path.of("/bin/sh"));

    private static final String WATCHDOG =
            "trap '' INT TERM HUP PIPE; while read -r args; do kill $args; echo; done; kill -KILL $0";

    /** In {@code stat} the state follows the thread's name, which is in parentheses. */
    private static final Pattern STOPPED = Pattern.compile("\\) [TtZX] [^)]*$");

    /** A traced thread also stops briefly at each system call, so one observation is not enough. */
    private static final int STOPPED_POLLS = 3;

    private static final Duration GRACE = Duration.ofSeconds(30);

    private final Process process;
    private final @Nullable Process watchdog;
    private volatile boolean exitExpected;
    private boolean paused;

    private NodeProcess(Process process, @Nullable Process watchdog) {
        this.process = process;
        this.watchdog = watchdog;
    }

    /** Starts a process whose output is appended to the log. Its standard input stays open. */
    @SuppressWarnings("FutureReturnValueIgnored") // the callback cannot fail
    static NodeProcess start(List<String> command, Map<String, String> environment, Path log)
            throws IOException {
        ProcessBuilder builder =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        builder.environment().putAll(environment);
        Process process = builder.start();
        if (!CAN_SIGNAL) {
            return new NodeProcess(process, null);
        }
        try {
            Process watchdog =
                    new ProcessBuilder("/bin/sh", "-c", WATCHDOG, Long.toString(process.pid()))
                            .redirectError(ProcessBuilder.Redirect.DISCARD)
                            .start();
            // The process id may be reused from then on.
            process.onExit().thenRun(watchdog::destroyForcibly);
            return new NodeProcess(process, watchdog);
        } catch (IOException e) {
            process.destroyForcibly();
            throw e;
        }
    }

    long pid() {
        return process.pid();
    }

    boolean isAlive() {
        return process.isAlive();
    }

    /** Marks a later exit as the result of an injected fault. */
    void expectExit() {
        if (isAlive()) {
            exitExpected = true;
        }
    }

    boolean exitedUnexpectedly() {
        return !isAlive() && !exitExpected;
    }

    int exitStatus() {
        return process.exitValue();
    }

    boolean isPaused() {
        return paused;
    }

    /** Sends SIGKILL to the process and its descendants, without waiting. */
    void signalKill() {
        expectExit();
        tree().forEach(ProcessHandle::destroyForcibly);
    }

    void kill() throws IOException, InterruptedException {
        signalKill();
        Poll.until("process " + pid() + " to exit", () -> !isAlive());
    }

    /** Sends SIGTERM and waits. A process that does not exit in time is killed and reported. */
    void stop() throws IOException, InterruptedException {
        expectExit();
        resume();
        tree().forEach(ProcessHandle::destroy);
        if (!process.waitFor(GRACE.toSeconds(), TimeUnit.SECONDS)) {
            kill();
            throw new IOException(
                    "process "
                            + pid()
                            + " was killed because it still ran "
                            + GRACE.toSeconds()
                            + " s after SIGTERM");
        }
    }

    /**
     * Sends SIGSTOP and waits until all threads have stopped, which takes time on a busy machine.
     */
    void pause() throws IOException, InterruptedException {
        signal("STOP");
        paused = true;
        int[] polls = {0};
        Poll.until(
                "process " + pid() + " to pause",
                () -> {
                    polls[0] = isStopped() ? polls[0] + 1 : 0;
                    return polls[0] >= STOPPED_POLLS;
                });
    }

    void resume() throws IOException {
        if (paused) {
            signal("CONT");
            paused = false;
        }
    }

    void signal(String name) throws IOException {
        if (watchdog == null) {
            throw new IOException("sending SIG" + name + " requires /bin/sh");
        }
        String pids = tree().stream().map(each -> " " + each.pid()).collect(Collectors.joining());
        try {
            watchdog.getOutputStream()
                    .write(("-" + name + pids + "\n").getBytes(StandardCharsets.US_ASCII));
            watchdog.getOutputStream().flush();
            if (watchdog.getInputStream().read() < 0) {
                throw new IOException("the watchdog of process " + pid() + " has exited");
            }
        } catch (IOException e) {
            if (isAlive()) {
                throw e;
            }
        }
    }

    /** Returns the process followed by its descendants, or nothing if it has exited. */
    List<ProcessHandle> tree() {
        return isAlive()
                ? Stream.concat(Stream.of(process.toHandle()), process.descendants()).toList()
                : List.of();
    }

    /** Assumes that the signal worked if {@code /proc} is not available. */
    private boolean isStopped() {
        Path tasks = Path.of("/proc", Long.toString(pid()), "task");
        if (!isAlive() || !Files.isDirectory(tasks)) {
            return true;
        }
        try (Stream<Path> all = Files.list(tasks)) {
            for (Path task : all.toList()) {
                if (!STOPPED.matcher(
                                Files.readString(task.resolve("stat"), StandardCharsets.ISO_8859_1))
                        .find()) {
                    return false;
                }
            }
            return true;
        } catch (IOException | UncheckedIOException e) {
            return false; // a thread exited during the scan; poll again
        }
    }
}
