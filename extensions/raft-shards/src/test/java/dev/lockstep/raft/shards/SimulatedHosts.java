package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.Storage;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.disk.DiskLatency;
import dev.lockstep.raft.testkit.engine.MachineClock;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.disk.SimulatedDisk;
import dev.lockstep.raft.testkit.engine.net.MessageCodec;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.sim.SchedulingDelays;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/** Hosts that run the set "s" in virtual time, and whose disks a test can wipe and restore. */
final class SimulatedHosts {
    final VirtualTime time;
    final SimulatedNetwork network;
    final Invariants invariants;
    final int count;

    /** Further settings for the hosts and sets that start from now on. */
    UnaryOperator<RaftHost.Builder> hostSettings = builder -> builder;

    Function<String, Shards.Builder> set;
    RaftOptions options = RaftOptions.defaults();
    Function<String, String> zones = node -> "";

    private final Map<String, Machine> machines = new TreeMap<>();
    private String cluster = "c";
    private int processes;

    private final class Machine {
        final SimulatedDisk disk;
        final MachineClock clock = MachineClock.exact(time);
        final Set<ReplicaId> replicas = new HashSet<>();
        List<String> peers;
        SimulatedProcess process;
        RaftHost host;

        Machine(String node) {
            disk = new SimulatedDisk(time, node);
            disk.faults().setLatency(DiskLatency.FAST);
        }
    }

    SimulatedHosts(long seed, int count) {
        this.count = count;
        time = new VirtualTime(seed);
        network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
        invariants = new Invariants(message -> time.fail(new AssertionError(message)));
        set = node -> Shards.builder("s", count).machine(group -> new Tally());
    }

    static List<String> nodes(int first, int last) {
        return IntStream.rangeClosed(first, last).mapToObj(i -> "n" + i).toList();
    }

    /** Starts the first hosts, and waits until they have founded the shards. */
    SimulatedHosts found(int hosts) {
        nodes(1, hosts).forEach(node -> start(node, nodes(1, hosts)));
        settle("n1");
        await(
                "no shard is being handed to its preferred leader",
                () -> IntStream.range(0, count).allMatch(shard -> leader(shard) != null));
        return this;
    }

    /** Starts further hosts, each with the hosts up to itself as its peers. */
    SimulatedHosts add(int first, int last) {
        for (int i = first; i <= last; i++) {
            start("n" + i, nodes(1, i));
        }
        await("the new hosts are ready", () -> nodes(first, last).stream().allMatch(this::isReady));
        return this;
    }

    void start(String node, List<String> peers) {
        machines.computeIfAbsent(node, Machine::new).peers = peers;
        start(node);
    }

    void start(String node) {
        startHost(node);
        startSet(node);
    }

    void startSet(String node) {
        try {
            Shards unused = set.apply(node).start(host(node));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Starts a host that does not run the set yet. */
    void startHost(String node, List<String> peers) {
        machines.computeIfAbsent(node, Machine::new).peers = peers;
        startHost(node);
    }

    void startHost(String node) {
        Machine machine = machines.get(node);
        machine.process =
                new SimulatedProcess(time, machine.clock, SchedulingDelays.CALM, node, processes++);
        int coreLoops = time.random().fork("core loops " + processes).pick(List.of(1, 2, 3, 8, 16));
        RaftHost.Builder builder =
                RaftHost.builder()
                        .cluster(cluster)
                        .node(node)
                        .peers(
                                machine.peers.stream()
                                        .map(peer -> peer + "=simulated:" + peer.substring(1))
                                        .toArray(String[]::new))
                        .memoryBytes(SimulatedProcess.MEMORY_BYTES)
                        .storage(invariants.watch(storage(machine)))
                        .transport(network.transport(NodeId.of(node), machine.process, true))
                        .workers(machine.process)
                        .clock(machine.clock)
                        .seed(time.random().fork("host " + processes).nextLong())
                        .coreThreads(coreLoops)
                        .applyThreads(1)
                        .options(options)
                        .listener(invariants.listener(() -> machine.host));
        if (!zones.apply(node).isEmpty()) {
            builder.zone(zones.apply(node));
        }
        try {
            machine.host = hostSettings.apply(builder).start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Storage storage(Machine machine) {
        return FileStorage.on(machine.disk.mount(), time.random().fork("storage " + processes++))
                .withSegmentBytes(64 << 10);
    }

    /** Cuts a host's power. */
    void crash(String node) {
        Machine machine = machines.get(node);
        if (machine.host != null) {
            machine.host.unopened().forEach(stored -> machine.replicas.add(stored.replica()));
            machine.host.groups().forEach(g -> g.localReplica().ifPresent(machine.replicas::add));
            machine.process.kill();
            machine.disk.losePower();
            machine.host = null;
        }
    }

    void wipe(String node) {
        crash(node);
        Machine machine = machines.get(node);
        machine.disk.wipe();
        invariants.destroyed(machine.replicas);
    }

    void isolate(List<String> side) {
        network.partition(
                side.stream().map(NodeId::of).toList(),
                all().stream().filter(node -> !side.contains(node)).map(NodeId::of).toList());
    }

    void heal() {
        network.mendAll();
        all().stream().filter(node -> !isRunning(node)).forEach(this::start);
    }

    /** Replaces the cluster with one whose hosts have the backups, and are not started yet. */
    void restore(List<SimulatedBackup> backups, List<String> voters) {
        all().forEach(this::wipe);
        network.mendAll();
        cluster += "r";
        invariants.restored();
        machines.forEach(
                (node, machine) -> {
                    try (LogStore store =
                            storage(machine).open(new ClusterId(cluster), NodeId.of(node))) {
                        for (SimulatedBackup backup : backups) {
                            backup.restore(store, voters, time.random().fork(cluster + node));
                        }
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                    machine.peers = all();
                });
    }

    /** Restarts a host as the only voter of a group's next history, like {@code recover-group}. */
    void recover(String node, SimulatedBackup backup) throws IOException {
        crash(node);
        invariants.restored();
        try (LogStore store =
                storage(machines.get(node)).open(new ClusterId(cluster), NodeId.of(node))) {
            store.remove(backup.reader().header().group());
            backup.restore(store, List.of(node), time.random().fork("recovery " + processes));
        }
        start(node);
    }

    /** Stops a host and deletes a shard's log, like {@code drop-group}. */
    void drop(String node, int shard) throws IOException {
        RaftGroup group = host(node).group(groupName(shard));
        invariants.destroyed(Set.of(group.localReplica().orElseThrow()));
        crash(node);
        try (LogStore store =
                storage(machines.get(node)).open(new ClusterId(cluster), NodeId.of(node))) {
            store.remove(group.id());
        }
    }

    List<String> all() {
        return List.copyOf(machines.keySet());
    }

    List<String> running() {
        return all().stream().filter(this::isRunning).toList();
    }

    boolean isRunning(String node) {
        return machines.get(node).host != null;
    }

    boolean isReady(String node) {
        return host(node).health().isReady();
    }

    RaftHost host(String node) {
        return machines.get(node).host;
    }

    SimulatedDisk disk(String node) {
        return machines.get(node).disk;
    }

    /** Returns the messages of the sets' warnings and critical findings on all running hosts. */
    List<String> alarms() {
        return running().stream()
                .flatMap(node -> host(node).findings().stream())
                .filter(finding -> finding.check().equals("shards") && finding.isAlarm())
                .map(HostFinding::message)
                .toList();
    }

    Shards shards(String node) {
        return Shards.on(host(node)).get(0);
    }

    String groupName(int shard) {
        return shard < 0 ? "s-directory" : new ShardNames("s", count).group(shard);
    }

    /** Returns the replica that leads in the highest term, or null. */
    RaftGroup leader(int shard) {
        return running().stream()
                .map(node -> host(node).group(groupName(shard)))
                .filter(group -> group != null && group.status().role() == Role.LEADER)
                .max(Comparator.comparingLong(group -> group.status().term()))
                .orElse(null);
    }

    /** Returns the names of the shards that a host has open or stores. */
    Set<String> held(String node) {
        Set<String> names = new TreeSet<>();
        host(node).groups().forEach(group -> names.add(group.id().name()));
        host(node).unopened().forEach(stored -> names.add(stored.group().name()));
        names.remove(groupName(-1));
        return names;
    }

    ShardStatus settle(String node) {
        return join(shards(node).awaitSettled());
    }

    ShardStatus move(String node, List<String> hosts) {
        ShardPlan unused = join(shards(node).setHosts(hosts));
        return settle(node);
    }

    void pass(long millis) {
        time.runFor(TimeUnit.MILLISECONDS.toNanos(millis));
    }

    <T> T join(CompletableFuture<T> future) {
        if (!time.runUntil(future::isDone, TimeUnit.MINUTES.toNanos(5))) {
            throw new AssertionError("a call did not end" + this);
        }
        return future.join();
    }

    void await(String what, BooleanSupplier condition) {
        for (int step = 0; !condition.getAsBoolean(); step++) {
            if (step == 2400) {
                throw new AssertionError("not within two minutes: " + what + this);
            }
            pass(50);
        }
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        for (String node : running().subList(0, Math.min(running().size(), 8))) {
            text.append("\n").append(node).append(' ').append(host(node).health().notReady());
            Shards.on(host(node))
                    .forEach(s -> text.append(s.status().moves().stream().limit(3).toList()));
            for (RaftGroup group : host(node).groups().stream().limit(10).toList()) {
                GroupStatus status = group.status();
                text.append(
                        "\n  %s %s %s leader %s last %d removed %s %s %s"
                                .formatted(
                                        group.id(),
                                        group.localReplica().orElse(null),
                                        status.role(),
                                        status.leader(),
                                        status.lastIndex(),
                                        group.isRemoved(),
                                        status.configuration(),
                                        status.fault() == null ? "" : status.fault().code()));
            }
        }
        return text.toString();
    }
}
