package dev.lockstep.raft.harness.process;

import dev.lockstep.raft.harness.Await;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Suspends a process (SIGSTOP) until closed (SIGCONT).
 *
 * <p>A helper shell sends both signals, the second when its standard input closes. The server
 * therefore resumes and exits even if the test process is killed.
 */
public final class Pause implements AutoCloseable {
    private static final String SCRIPT =
            "kill -STOP \"$0\" && echo stopped; read -r end; kill -CONT \"$0\"";

    /**
     * In {@code stat} the state follows the thread name, which is in parentheses and may contain
     * any character.
     */
    private static final Pattern STOPPED = Pattern.compile("\\) T [^)]*$");

    private static final Pattern STOPPED_OR_TRACED = Pattern.compile("\\) [Tt] [^)]*$");

    /** A traced thread also stops briefly at each system call, so one observation is not enough. */
    private static final int TRACED_POLLS = 3;

    private final Process shell;
    private final long beginNanos = System.nanoTime();

    private Pause(Process shell) {
        this.shell = shell;
    }

    /** Suspends a process and waits until all its threads have stopped. */
    static Pause of(long pid) throws IOException, InterruptedException {
        return of(pid, STOPPED, 1);
    }

    /**
     * Suspends a process that {@code strace} is attached to, so that no thread is in a system call.
     */
    static Pause ofTraced(long pid) throws IOException, InterruptedException {
        return of(pid, STOPPED_OR_TRACED, TRACED_POLLS);
    }

    private static Pause of(long pid, Pattern state, int polls)
            throws IOException, InterruptedException {
        Process shell =
                new ProcessBuilder("sh", "-c", SCRIPT, Long.toString(pid))
                        .redirectError(ProcessBuilder.Redirect.DISCARD)
                        .start();
        BufferedReader output =
                new BufferedReader(
                        new InputStreamReader(shell.getInputStream(), StandardCharsets.UTF_8));
        if (!"stopped".equals(output.readLine())) {
            shell.destroyForcibly();
            throw new IOException("cannot suspend process " + pid);
        }
        Pause pause = new Pause(shell);
        // One thread receives the signal and stops the others, which takes time on a busy machine.
        int[] found = {0};
        Await.until(
                () -> "process " + pid + " did not stop",
                () -> {
                    found[0] = isStopped(pid, state) ? found[0] + 1 : 0;
                    return found[0] >= polls;
                });
        return pause;
    }

    /** Assumes that the signal worked if {@code /proc} is not available. */
    private static boolean isStopped(long pid, Pattern state) {
        Path tasks = Path.of("/proc", Long.toString(pid), "task");
        if (!Files.isDirectory(tasks)) {
            return true;
        }
        try (Stream<Path> all = Files.list(tasks)) {
            return all.allMatch(task -> isStopped(task, state));
        } catch (IOException | UncheckedIOException e) {
            return false; // a thread exited during the scan; poll again
        }
    }

    private static boolean isStopped(Path task, Pattern state) {
        try {
            return state.matcher(Files.readString(task.resolve("stat"))).find();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits until the pause has lasted for the given time. */
    public void awaitLength(Duration length) throws InterruptedException {
        Await.until(
                () -> "the pause has not yet lasted " + length,
                () -> System.nanoTime() - beginNanos >= length.toNanos());
    }

    /** Resumes the process. Idempotent. */
    @Override
    public void close() throws IOException {
        shell.getOutputStream().close();
        try {
            shell.waitFor();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
