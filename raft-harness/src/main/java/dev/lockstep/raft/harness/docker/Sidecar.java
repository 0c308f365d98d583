package dev.lockstep.raft.harness.docker;

import com.github.dockerjava.api.model.Capability;
import com.github.dockerjava.api.model.ExposedPort;
import com.github.dockerjava.api.model.PortBinding;
import com.github.dockerjava.api.model.Ports;
import com.github.dockerjava.api.model.Volume;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.testcontainers.containers.Container;

/**
 * An idle container that owns a node's network namespace and clock file. The node's address, port,
 * packet filter and clock offset therefore outlast its restarts, and disappear with this container.
 */
final class Sidecar implements Closeable {
    static final int CLIENT_PORT = 7000;
    static final int RAFT_PORT = 7100;

    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final String CLOCK = "/lockstep-clock";

    /** The variables that make a process follow {@link #setClockOffset}. */
    static final Map<String, String> CLOCK_ENVIRONMENT =
            Map.of(
                    "LD_PRELOAD", CLOCK + "/libfaketime.so",
                    "FAKETIME_TIMESTAMP_FILE", CLOCK + "/offset",
                    "FAKETIME_CACHE_DURATION", "1",
                    "FAKETIME_DONT_FAKE_MONOTONIC", "1",
                    // With this workaround enabled, a JVM's timed waits return at once.
                    "FAKETIME_FORCE_MONOTONIC_FIX", "0",
                    "NO_FAKE_STAT", "1");

    private final String description;
    private final Launch container;
    private final String id;
    private final boolean localBridge;

    Sidecar(String node, String image, String network, boolean localBridge) throws IOException {
        this.localBridge = localBridge;
        description = "the sidecar of " + node;
        PortBinding port =
                new PortBinding(
                        Ports.Binding.bindIp(LOOPBACK.getHostAddress()),
                        ExposedPort.tcp(CLIENT_PORT));
        container =
                new Launch(image)
                        .withNetworkMode(network)
                        .withExposedPorts(CLIENT_PORT)
                        .withHostConfig(
                                host ->
                                        host.withCapAdd(Capability.NET_ADMIN)
                                                .withPortBindings(port))
                        .withCreateContainerCmdModifier(
                                command ->
                                        command.withEntrypoint("sleep", "infinity")
                                                .withVolumes(new Volume(CLOCK)));
        id = container.run(description);
    }

    String id() {
        return id;
    }

    /** Returns the node's address on the run's network. */
    String ip() {
        return Objects.requireNonNull(
                container
                        .getContainerInfo()
                        .getNetworkSettings()
                        .getNetworks()
                        .values()
                        .iterator()
                        .next()
                        .getIpAddress());
    }

    /**
     * Avoids the published port if this machine has the network's bridge. The engine's proxy
     * accepts connections for a node that is down, which turns failed writes into unknown ones.
     */
    InetSocketAddress clientAddress() {
        return localBridge
                ? new InetSocketAddress(ip(), CLIENT_PORT)
                : new InetSocketAddress(LOOPBACK, container.getMappedPort(CLIENT_PORT));
    }

    void installClock() throws IOException, InterruptedException {
        run(
                "shopt -s nullglob; set -- /usr/lib*/{,*/}faketime/libfaketimeMT.so.1; install \"${1?not installed}\" "
                        + CLOCK
                        + "/libfaketime.so; echo +0 >"
                        + CLOCK
                        + "/offset");
    }

    void setClockOffset(Duration offset) throws IOException, InterruptedException {
        run(
                String.format(
                        Locale.ROOT,
                        "cd %s; echo %+.3f >next; mv next offset",
                        CLOCK,
                        offset.toMillis() / 1000.0));
    }

    /** Runs a bash script in this container and returns its output. */
    String run(String script) throws IOException, InterruptedException {
        Container.ExecResult result;
        try {
            result = container.execInContainer("bash", "-ec", "umask 022; " + script);
        } catch (RuntimeException e) {
            throw new IOException(
                    "cannot run a command in " + description + ": " + e.getMessage(), e);
        }
        if (result.getExitCode() != 0) {
            throw new IOException(
                    "a command failed in "
                            + description
                            + ": "
                            + (result.getStderr() + result.getStdout()).strip());
        }
        return result.getStdout();
    }

    @Override
    public void close() throws IOException {
        Engine.remove(
                description,
                client -> client.removeContainerCmd(id).withForce(true).withRemoveVolumes(true));
    }
}
