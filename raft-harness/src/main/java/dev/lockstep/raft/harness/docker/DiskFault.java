package dev.lockstep.raft.harness.docker;

import com.github.dockerjava.api.model.Capability;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** A failure of system calls, injected by strace from a container in the node's PID namespace. */
enum DiskFault {
    /** Fails positional writes only, since sockets share the other write calls. */
    FULL("pwrite64,pwritev,fallocate", "ENOSPC"),
    FAILED_FSYNC("fsync,fdatasync", "EIO");

    private final String calls;
    private final String error;

    DiskFault(String calls, String error) {
        this.calls = calls;
        this.error = error;
    }

    /** Returns an attached tracer. It detaches on SIGTERM, and exits when the node does. */
    static ContainerProcess inject(Set<DiskFault> faults, ContainerProcess node, String toolsImage)
            throws IOException, InterruptedException {
        List<String> command =
                new ArrayList<>(
                        List.of("bash", "-c", LocalImages.script("inject.sh"), "inject.sh"));
        command.add(
                "--trace="
                        + faults.stream()
                                .map(fault -> fault.calls)
                                .collect(Collectors.joining(",")));
        faults.forEach(fault -> command.add("--inject=" + fault.calls + ":error=" + fault.error));
        Launch launch =
                new Launch(toolsImage)
                        .withNetworkMode("none")
                        .withHostConfig(
                                host ->
                                        host.withPidMode("container:" + node.id())
                                                .withCapAdd(Capability.SYS_PTRACE))
                        .withCreateContainerCmdModifier(create -> create.withEntrypoint(command));
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        ContainerProcess tracer = ContainerProcess.start(launch, "strace", output::writeBytes);
        try {
            long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
            while (!output.toString(StandardCharsets.UTF_8).contains(" attached")) {
                if (!tracer.isAlive() || System.nanoTime() - deadline > 0) {
                    throw new IOException(
                            "strace did not attach to the node: "
                                    + output.toString(StandardCharsets.UTF_8).strip());
                }
                Thread.sleep(10);
            }
            return tracer;
        } catch (IOException | InterruptedException e) {
            tracer.close();
            throw e;
        }
    }
}
