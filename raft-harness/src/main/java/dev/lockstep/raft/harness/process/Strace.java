package dev.lockstep.raft.harness.process;

import dev.lockstep.raft.harness.Await;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Injects system call failures or delays into a server with {@code strace}, until closed. If the
 * test process is killed, the server exits and so does {@code strace}.
 */
public final class Strace implements AutoCloseable {
    private final Process strace;
    private final long traced;
    private final Path output;

    private Strace(Process strace, long traced, Path output) {
        this.strace = strace;
        this.traced = traced;
        this.output = output;
    }

    /**
     * Attaches to a process and waits until all its threads are traced.
     *
     * @param call comma-separated system calls
     * @param what the fault, in the syntax of {@code -e inject}, such as {@code error=EIO}
     * @param files the affected files, or empty for all
     * @throws IOException if this machine does not permit tracing
     */
    static Strace inject(long pid, String call, String what, List<Path> files)
            throws IOException, InterruptedException {
        Path output = Files.createTempFile("strace", ".txt");
        List<String> command = command(call, what, files);
        command.add("--attach=" + pid);
        Process process =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        Strace strace = new Strace(process, pid, output);
        try {
            Await.until(
                    () -> "strace did not attach",
                    () -> !process.isAlive() || strace.output().contains(" attached"));
            if (!process.isAlive()) {
                throw new IOException("cannot trace process " + pid + ": " + strace.output());
            }
            return strace;
        } catch (IOException | AssertionError e) {
            strace.close();
            throw e;
        }
    }

    /**
     * Returns a command prefix that injects the fault from startup. The traced command remains the
     * direct child process.
     */
    static List<String> prefix(String call, String what, List<Path> files) {
        List<String> command = command(call, what, files);
        command.add("--daemonize=grandchild");
        return command;
    }

    private static List<String> command(String call, String what, List<Path> files) {
        List<String> command =
                new ArrayList<>(
                        List.of(
                                "strace",
                                "--follow-forks",
                                "--trace=" + call,
                                "--inject=" + call + ":" + what,
                                "--output=/dev/null"));
        files.forEach(file -> command.add("--trace-path=" + file.toAbsolutePath()));
        return command;
    }

    private String output() {
        try {
            return Files.readString(output, StandardCharsets.UTF_8);
        } catch (IOException e) {
            return e.toString();
        }
    }

    /** Detaches and waits until no thread is traced. */
    @Override
    public void close() throws IOException {
        try {
            detach();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        Files.deleteIfExists(output);
    }

    /**
     * Detaches while the process is suspended. Detaching during an injected call would fail it with
     * ENOSYS, which no real disk returns.
     */
    private void detach() throws IOException, InterruptedException {
        Pause pause = null;
        if (strace.isAlive()) {
            try {
                pause = Pause.ofTraced(traced);
            } catch (IOException e) {
                // The process has already exited.
            }
        }
        try {
            strace.destroy(); // strace detaches from all threads and exits
            strace.waitFor();
        } finally {
            if (pause != null) {
                pause.close();
            }
        }
    }
}
