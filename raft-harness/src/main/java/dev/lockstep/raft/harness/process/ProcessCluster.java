package dev.lockstep.raft.harness.process;

import dev.lockstep.raft.harness.cluster.Application;
import dev.lockstep.raft.harness.cluster.Capability;
import dev.lockstep.raft.harness.cluster.Cluster;
import dev.lockstep.raft.harness.cluster.Version;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The cluster of {@link ProcessBackend}. Faults on a node that is not running have no effect. */
final class ProcessCluster implements Cluster {
    private final Application application;
    private final Optional<String> whyNoTracing;
    private final Map<String, LocalNode> nodes = new LinkedHashMap<>();
    private final Map<Link, LinkProxy> proxies = new HashMap<>();

    private record Link(String from, String to) {}

    private ProcessCluster(Application application, Optional<String> whyNoTracing) {
        this.application = application;
        this.whyNoTracing = whyNoTracing;
    }

    static ProcessCluster create(Application application, List<String> names, Path directory)
            throws IOException, InterruptedException {
        if (Set.copyOf(names).size() < names.size()
                || !names.stream().allMatch(name -> name.matches("\\w[\\w.-]*"))) {
            throw new IllegalArgumentException(
                    "node names must be distinct and usable as file names: " + names);
        }
        ProcessCluster cluster = new ProcessCluster(application, Tracer.whyUnavailable());
        try {
            for (String to : names) {
                LocalNode node = new LocalNode(to, directory);
                cluster.nodes.put(to, node);
                for (String from : names) {
                    if (!from.equals(to)) {
                        cluster.proxies.put(
                                new Link(from, to),
                                new LinkProxy(from + "-" + to, node.raftAddress()));
                    }
                }
            }
            return cluster;
        } catch (IOException | RuntimeException e) {
            try (cluster) {
                throw e;
            }
        }
    }

    LocalNode node(String name) {
        LocalNode node = nodes.get(name);
        if (node == null) {
            throw new IllegalArgumentException(name + " is not one of " + nodes.keySet());
        }
        return node;
    }

    @Override
    public Application application() {
        return application;
    }

    @Override
    public List<String> nodes() {
        return List.copyOf(nodes.keySet());
    }

    @Override
    public InetSocketAddress clientAddress(String node) {
        return node(node).clientAddress();
    }

    @Override
    public boolean isRunning(String node) {
        return node(node).isRunning();
    }

    @Override
    public List<String> unexpectedExits() {
        return nodes.values().stream().flatMap(node -> node.unexpectedExits().stream()).toList();
    }

    @Override
    public Optional<String> unsupported(Capability capability) {
        return switch (capability) {
            case SLOW_LINK, HALF_OPEN_LINK -> Optional.empty();
            case PAUSE ->
                    NodeProcess.CAN_SIGNAL
                            ? Optional.empty()
                            : Optional.of("it needs /bin/sh to send signals");
            case CLOCK -> FakeClock.whyUnavailable();
            case FULL_DISK, FAILED_FSYNC -> whyNoTracing;
            case PREVIOUS_VERSION ->
                    application.hasPreviousVersion()
                            ? Optional.empty()
                            : Optional.of("the application has no previous version");
        };
    }

    @Override
    public void start(String node) throws IOException {
        Map<String, InetSocketAddress> peers =
                new HashMap<>(Map.of(node, node(node).raftAddress()));
        proxies.forEach(
                (link, proxy) -> {
                    if (link.from().equals(node)) {
                        peers.put(link.to(), proxy.address());
                    }
                });
        node(node).start(application, peers);
    }

    @Override
    public void stop(String node) throws IOException, InterruptedException {
        if (isRunning(node)) {
            node(node).process().stop();
        }
    }

    @Override
    public void kill(String node) throws IOException, InterruptedException {
        if (isRunning(node)) {
            node(node).process().kill();
        }
    }

    @Override
    public void pause(String node) throws IOException, InterruptedException {
        if (isRunning(node)) {
            node(node).process().pause();
        }
    }

    @Override
    public void resume(String node) throws IOException {
        if (isRunning(node)) {
            node(node).process().resume();
        }
    }

    @Override
    public void wipe(String node) {
        node(node).wipe();
    }

    @Override
    public void setJoining(String node, boolean joining) {
        node(node).setJoining(joining);
    }

    @Override
    public void setVersion(String node, Version version) {
        if (version == Version.PREVIOUS) {
            require(Capability.PREVIOUS_VERSION);
        }
        node(node).setVersion(version);
    }

    @Override
    public void cut(String from, String to) throws IOException {
        proxy(from, to).cut();
    }

    @Override
    public void slow(String from, String to, Duration delay) throws IOException {
        proxy(from, to).slow(delay);
    }

    @Override
    public void halfOpen(String from, String to) throws IOException {
        proxy(from, to).halfOpen();
    }

    @Override
    public void healLinks() {
        proxies.values().forEach(LinkProxy::heal);
    }

    @Override
    public void setClockOffset(String node, Duration offset) throws IOException {
        if (!offset.isZero()) {
            require(Capability.CLOCK);
        }
        node(node).clock().set(offset);
    }

    @Override
    public void fillDisk(String node) throws IOException, InterruptedException {
        require(Capability.FULL_DISK);
        node(node).inject(SyscallFault.FULL_DISK);
    }

    @Override
    public void failFsync(String node) throws IOException, InterruptedException {
        require(Capability.FAILED_FSYNC);
        node(node).inject(SyscallFault.FAILED_FSYNC);
    }

    @Override
    public void healDisk(String node) throws IOException, InterruptedException {
        node(node).healDisk();
    }

    private void require(Capability capability) {
        Optional<String> reason = unsupported(capability);
        if (reason.isPresent()) {
            throw new UnsupportedOperationException(
                    capability + " is not available: " + reason.get());
        }
    }

    LinkProxy proxy(String from, String to) throws IOException {
        LinkProxy proxy = proxies.get(new Link(from, to));
        if (proxy == null) {
            throw new IllegalArgumentException(
                    "there is no link from " + from + " to " + to + " among " + nodes.keySet());
        }
        if (proxies.values().stream().anyMatch(LinkProxy::sawTls)) {
            throw new IOException(
                    "the nodes use TLS, so they can learn each other's addresses and bypass link faults."
                            + " Use plaintext between them, or the Docker backend.");
        }
        return proxy;
    }

    @Override
    public void close() throws IOException {
        List<Closeable> parts = new ArrayList<>(nodes.values());
        parts.addAll(proxies.values());
        IOException failure = null;
        for (Closeable part : parts) {
            try {
                part.close();
            } catch (IOException e) {
                if (failure == null) {
                    failure = e;
                } else {
                    failure.addSuppressed(e);
                }
            }
        }
        if (failure != null) {
            throw failure;
        }
    }
}
