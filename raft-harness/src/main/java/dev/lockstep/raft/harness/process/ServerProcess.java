package dev.lockstep.raft.harness.process;

import dev.lockstep.raft.harness.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;

/**
 * One run of a server. The server exits when its standard input closes, so it never outlives the
 * test process.
 */
public final class ServerProcess {
    private final Process process;
    private final LogFile log;

    private ServerProcess(Process process, LogFile log) {
        this.process = process;
        this.log = log;
    }

    /**
     * Starts a process.
     *
     * @param command a command that exits when its standard input closes
     * @param log the file to which all output is appended
     */
    static ServerProcess start(List<String> command, LogFile log) throws IOException {
        Process process =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.path().toFile()))
                        .start();
        return new ServerProcess(process, log);
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    public long pid() {
        return process.pid();
    }

    /** Sends SIGKILL without waiting. */
    public void signalKill() {
        process.destroyForcibly();
    }

    /** Sends SIGKILL and waits for the process to exit. */
    public void kill() throws InterruptedException {
        signalKill();
        process.waitFor();
    }

    /** Sends SIGTERM and waits for the process to exit. */
    public void stop() throws InterruptedException {
        process.destroy();
        Await.until(() -> "process " + pid() + " did not exit", () -> !isAlive());
    }

    /** Suspends the process until the result is closed. Returns once all threads have stopped. */
    public Pause pause() throws InterruptedException {
        try {
            return Pause.of(pid());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Makes a system call fail or stall until the result is closed.
     *
     * @param what the fault, in the syntax of strace's {@code -e inject}, such as {@code error=EIO}
     * @throws IOException if this machine does not permit tracing
     */
    public Strace inject(String call, String what) throws IOException, InterruptedException {
        return inject(call, what, List.of());
    }

    /** As {@link #inject(String, String)}, but only for calls on the given files. */
    public Strace inject(String call, String what, List<Path> files)
            throws IOException, InterruptedException {
        return Strace.inject(pid(), call, what, files);
    }

    /** Requests a thread dump and waits until it is in the log or the process has exited. */
    public void dumpThreads() throws InterruptedException {
        try {
            long before = dumps();
            new ProcessBuilder("kill", "-QUIT", Long.toString(pid()))
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start()
                    .waitFor();
            Await.until(() -> "no thread dump", () -> !isAlive() || dumps() > before);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Counts complete thread dumps by the heap summary that ends each one. */
    private long dumps() {
        return log.lines().stream().filter(line -> line.contains("Metaspace ")).count();
    }
}
