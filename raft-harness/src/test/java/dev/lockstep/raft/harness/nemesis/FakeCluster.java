package dev.lockstep.raft.harness.nemesis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.harness.cluster.Admin;
import dev.lockstep.raft.harness.cluster.Application;
import dev.lockstep.raft.harness.cluster.Capability;
import dev.lockstep.raft.harness.cluster.Cluster;
import dev.lockstep.raft.harness.cluster.NodeConfig;
import dev.lockstep.raft.harness.cluster.Version;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A cluster in simulated time that rejects unsafe faults. A third of its administrative requests
 * are refused, and another third take effect but report a failure.
 */
final class FakeCluster implements Cluster, Application, Admin, Ticker {
    final Set<String> links = new TreeSet<>();
    final Set<String> down = new TreeSet<>();
    final Set<String> previous = new TreeSet<>();
    final Set<Capability> missing = EnumSet.noneOf(Capability.class);
    boolean restarts = true;
    boolean elects = true;

    /** The nodes that were down during each sleep. */
    final List<Set<String>> downOverTime = new ArrayList<>();

    private final List<String> nodes;
    private final Set<String> paused = new TreeSet<>();
    private final Set<String> wiped = new TreeSet<>();
    private final Set<String> removed = new TreeSet<>();
    private final Set<String> skewed = new TreeSet<>();
    private final Set<String> badDisks = new TreeSet<>();
    private final Set<String> halted = new TreeSet<>();
    private final Random random = new Random(1);
    private long nowNanos;

    FakeCluster(int size) {
        nodes = List.of("n1", "n2", "n3", "n4", "n5").subList(0, size);
    }

    /** Returns the nodes and links that have a fault. */
    List<String> faulty() {
        return Stream.of(links, down, paused, wiped, removed, skewed, badDisks, halted)
                .flatMap(Set::stream)
                .toList();
    }

    private void request(Runnable effect) throws IOException {
        int outcome = links.isEmpty() ? random.nextInt(3) : 0;
        if (outcome > 0) {
            effect.run();
        }
        if (outcome < 2) {
            throw new IOException("timed out");
        }
    }

    private void inject(Capability capability, Set<String> faults, String target) {
        assertThat(missing).doesNotContain(capability);
        assertThat(down).doesNotContain(target);
        faults.add(target);
    }

    @Override
    public long nanoTime() {
        return nowNanos;
    }

    @Override
    public void sleep(Duration duration) {
        downOverTime.add(Set.copyOf(down));
        nowNanos += duration.toNanos();
    }

    @Override
    public Application application() {
        return this;
    }

    @Override
    public List<String> nodes() {
        return nodes;
    }

    @Override
    public InetSocketAddress clientAddress(String node) {
        return InetSocketAddress.createUnresolved(node, 0);
    }

    @Override
    public boolean isRunning(String node) {
        return !down.contains(node);
    }

    @Override
    public List<String> unexpectedExits() {
        return List.of();
    }

    @Override
    public Optional<String> unsupported(Capability capability) {
        return missing.contains(capability) ? Optional.of("no " + capability) : Optional.empty();
    }

    @Override
    public void start(String node) {
        if (restarts) {
            down.remove(node);
        }
    }

    @Override
    public void stop(String node) {
        assertThat(faulty()).as("faults during a rolling restart").isEmpty();
        kill(node);
    }

    @Override
    public void kill(String node) {
        down.add(node);
        halted.remove(node);
    }

    @Override
    public void pause(String node) {
        inject(Capability.PAUSE, paused, node);
    }

    @Override
    public void resume(String node) {
        paused.remove(node);
    }

    @Override
    public void wipe(String node) {
        assertThat(faulty()).as("faults during a wipe").containsExactly(node);
        wiped.add(node);
    }

    @Override
    public void setJoining(String node, boolean joining) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void setVersion(String node, Version version) {
        if (version == Version.PREVIOUS) {
            previous.add(node);
        } else {
            assertThat(previous.remove(node)).as("ran the previous version").isTrue();
        }
    }

    @Override
    public void cut(String from, String to) {
        links.add(from + ">" + to);
    }

    @Override
    public void slow(String from, String to, Duration delay) {
        inject(Capability.SLOW_LINK, links, from + ">" + to);
    }

    @Override
    public void halfOpen(String from, String to) {
        inject(Capability.HALF_OPEN_LINK, links, from + ">" + to);
    }

    @Override
    public void healLinks() {
        links.clear();
    }

    @Override
    public void setClockOffset(String node, Duration offset) {
        if (offset.isZero()) {
            skewed.remove(node);
        } else {
            inject(Capability.CLOCK, skewed, node);
        }
    }

    @Override
    public void fillDisk(String node) {
        inject(Capability.FULL_DISK, badDisks, node);
    }

    @Override
    public void failFsync(String node) {
        inject(Capability.FAILED_FSYNC, badDisks, node);
        halted.add(node);
    }

    @Override
    public void healDisk(String node) {
        badDisks.remove(node);
    }

    @Override
    public void close() {}

    @Override
    public List<String> arguments(NodeConfig node) {
        throw new UnsupportedOperationException();
    }

    @Override
    public List<String> launcher(Version version) {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean isReady(InetSocketAddress node) {
        return !faulty().contains(node.getHostString());
    }

    @Override
    public OptionalLong leaderTerm(InetSocketAddress node) {
        return elects && isReady(node) ? OptionalLong.of(1) : OptionalLong.empty();
    }

    @Override
    public Optional<Admin> admin() {
        return Optional.of(this);
    }

    @Override
    public void transferLeadership(InetSocketAddress via, String target) throws IOException {
        request(() -> assertThat(target).isNotEqualTo(via.getHostString()));
    }

    @Override
    public void snapshot(InetSocketAddress via) throws IOException {
        request(() -> assertThat(down).doesNotContain(via.getHostString()));
    }

    @Override
    public void remove(InetSocketAddress via, String node) throws IOException {
        request(() -> assertThat(removed.add(node)).isTrue());
        assertThat(removed).hasSizeLessThanOrEqualTo(nodes.size() / 2);
    }

    @Override
    public void add(InetSocketAddress via, String node) throws IOException {
        request(() -> assertThat(removed.remove(node)).isTrue());
    }

    @Override
    public void replace(InetSocketAddress via, String node) throws IOException {
        request(() -> assertThat(wiped.remove(node)).isTrue());
    }

    @Override
    public Set<String> voters(InetSocketAddress via) {
        return nodes.stream().filter(node -> !removed.contains(node)).collect(Collectors.toSet());
    }
}
