package dev.lockstep.raft.harness.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** An {@code strace} that injects faults into a process. It exits when the process does. */
final class Tracer {
    private final Process strace;
    private final NodeProcess traced;

    private Tracer(Process strace, NodeProcess traced) {
        this.strace = strace;
        this.traced = traced;
    }

    /** Traces a process of its own, and returns the reason if that is not possible. */
    static Optional<String> whyUnavailable() throws InterruptedException {
        try {
            Path output = Files.createTempFile("strace", ".log");
            try {
                NodeProcess probe = NodeProcess.start(List.of("cat"), Map.of(), output);
                try {
                    attach(probe, List.of(SyscallFault.FAILED_FSYNC), output).detach();
                } finally {
                    probe.kill();
                }
            } finally {
                Files.delete(output);
            }
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(
                    "it needs strace and permission to trace processes ("
                            + String.valueOf(e.getMessage()).strip().replace('\n', ' ')
                            + ")");
        }
    }

    /** Attaches to a process and waits until all its threads are traced, or it has exited. */
    static Tracer attach(NodeProcess traced, Collection<SyscallFault> faults, Path output)
            throws IOException, InterruptedException {
        List<String> command = command(faults);
        // The server may be the child of a script. strace attaches in the order given.
        traced.tree().stream().skip(1).forEach(child -> command.add("--attach=" + child.pid()));
        command.add("--attach=" + traced.pid());
        String attached = " " + traced.pid() + " attached";
        Process strace =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            Poll.until(
                    "strace to attach",
                    () -> !strace.isAlive() || Files.readString(output).contains(attached));
            if (!Files.readString(output).contains(attached) && traced.isAlive()) {
                throw new IOException(Files.readString(output));
            }
            return new Tracer(strace, traced);
        } catch (IOException | InterruptedException e) {
            strace.destroyForcibly();
            throw e;
        }
    }

    /** Returns the command line that injects the faults, without its target. */
    static List<String> command(Collection<SyscallFault> faults) {
        List<String> command =
                new ArrayList<>(List.of("strace", "--follow-forks", "--output=/dev/null"));
        command.add(
                "--trace="
                        + faults.stream()
                                .map(SyscallFault::calls)
                                .collect(Collectors.joining(",")));
        for (SyscallFault fault : faults) {
            command.add("--inject=" + fault.calls() + ":" + fault.effect());
            fault.files().forEach(file -> command.add("--trace-path=" + file.toAbsolutePath()));
        }
        return command;
    }

    /**
     * Detaches while the process is paused. Detaching during an injected call would fail it with
     * ENOSYS, which no real disk returns.
     */
    void detach() throws IOException, InterruptedException {
        boolean wasPaused = traced.isPaused();
        try {
            traced.pause();
            strace.destroy();
            Poll.until("strace to detach", () -> !strace.isAlive());
        } finally {
            strace.destroyForcibly();
            if (!wasPaused) {
                traced.resume();
            }
        }
    }
}
