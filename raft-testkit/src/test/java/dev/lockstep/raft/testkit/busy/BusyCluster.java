package dev.lockstep.raft.testkit.busy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.turn.DueTurns;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.disk.DiskLatency;
import dev.lockstep.raft.testkit.engine.MachineClock;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.disk.SimulatedDisk;
import dev.lockstep.raft.testkit.engine.net.MessageCodec;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.machines.Counter;
import dev.lockstep.raft.testkit.net.NetworkFaults;
import dev.lockstep.raft.testkit.safety.SafetyChecker;
import dev.lockstep.raft.testkit.sim.SchedulingDelays;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Three simulated hosts whose groups all receive requests at the same instants, so that they share
 * the batches of one core loop. Host 0 leads every group at first. Host 2 responds to it later than
 * host 1 does, so commits do not need it.
 */
final class BusyCluster {
    static final int GROUPS = 2 * DueTurns.MANY_GROUPS;
    static final long MILLI = 1_000_000;
    static final long LATENCY_NANOS = 5 * MILLI;

    private static final long REQUEST_INTERVAL_NANOS = 40 * MILLI;

    final VirtualTime time = new VirtualTime(11);
    final SimulatedNetwork network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
    final SafetyChecker safety = new SafetyChecker(time::fail);
    final List<Host> hosts = new ArrayList<>();
    final List<Client> clients = new ArrayList<>();

    /** The CPU time that a core loop spends on each turn that sends a message. */
    long turnNanos = 10_000;

    private final RaftOptions options;
    private final boolean lendsLoop;
    private final Metrics metrics;
    private int processes;
    private int rounds;
    private long commands;

    /** Hosts with metrics take other paths, so the tests are divided between the two. */
    enum Metrics {
        ON,
        OFF
    }

    BusyCluster(RaftOptions options, boolean lendsLoop, Metrics metrics) throws IOException {
        this.options = options;
        this.lendsLoop = lendsLoop;
        this.metrics = metrics;
        // Without jitter, the messages of one flush arrive together, as they do over TCP.
        network.setFaults(new NetworkFaults(LATENCY_NANOS, LATENCY_NANOS, 0, 0, 0, 1, false, 0));
        network.setBandwidth(10_000_000_000L); // an unlimited link takes only 32 appends at a time
        network.watch(this::sent);
        for (int i = 0; i < GROUPS; i++) {
            clients.add(new Client(i));
        }
        for (int i = 0; i < 3; i++) {
            hosts.add(new Host(NodeId.of("n" + i)));
            hosts.get(i).boot(1);
        }
        network.slow(node(2), node(0), 3 * MILLI);
        await(onAll(0, RaftGroup::awaitReady), 5_000 * MILLI);
        await(onLeaders(transferTo(0)), 1_000 * MILLI);
        await(onAll(0, RaftGroup::awaitReady), 1_000 * MILLI);
        hosts.forEach(host -> host.turns = host.crowdedTurns = 0);
    }

    private void sent(Envelope envelope) {
        safety.sent(envelope);
        for (Host host : hosts) {
            if (host.node.equals(envelope.from().node())) {
                host.countTurn(envelope.group());
            }
        }
    }

    NodeId node(int host) {
        return hosts.get(host).node;
    }

    private List<CompletableFuture<?>> onAll(
            int host, Function<RaftGroup, CompletableFuture<?>> call) {
        return hosts.get(host).groups.stream().<CompletableFuture<?>>map(call).toList();
    }

    List<CompletableFuture<?>> onLeaders(Function<RaftGroup, CompletableFuture<?>> call) {
        List<CompletableFuture<?>> results =
                hosts.stream()
                        .flatMap(host -> host.groups.stream())
                        .filter(group -> group.status().role() == Role.LEADER)
                        .<CompletableFuture<?>>map(call)
                        .toList();
        assertThat(results).as("leaders").hasSize(GROUPS);
        return results;
    }

    Function<RaftGroup, CompletableFuture<?>> transferTo(int host) {
        return leader ->
                leader.status().node().equals(node(host))
                        ? CompletableFuture.completedFuture(null)
                        : leader.transferLeadership(node(host));
    }

    private void await(List<CompletableFuture<?>> results, long limitNanos) {
        CompletableFuture<?> all =
                CompletableFuture.allOf(results.toArray(CompletableFuture[]::new));
        time.runUntil(all::isDone, limitNanos);
        assertThat(all).isCompleted();
    }

    /** Sends requests for the given time. The last ones are still pending on return. */
    void load(long nanos) {
        for (long passed = 0; passed < nanos; passed += REQUEST_INTERVAL_NANOS) {
            time.runFor(REQUEST_INTERVAL_NANOS);
            Host writer = hosts.get(rounds++ % 3);
            Host other = hosts.get(rounds % 3);
            for (Client client : clients) {
                client.write(writer);
                client.write(writer); // at a follower, the two form a run
                client.write(other);
                if (rounds % 4 == 0) {
                    client.read(other);
                }
            }
        }
    }

    /** Waits without load until every replica has applied the whole log of its group. */
    void awaitConvergence(long limitNanos) {
        BooleanSupplier converged = () -> clients.stream().allMatch(Client::hasConverged);
        for (long passed = 0; passed < limitNanos && !converged.getAsBoolean(); passed += MILLI) {
            time.runFor(MILLI);
        }
        assertThat(clients.stream().filter(client -> !client.hasConverged()))
                .as("groups that have not converged")
                .isEmpty();
    }

    /** A machine, with its current process. */
    final class Host {
        final NodeId node;
        final List<RaftGroup> groups = new ArrayList<>();
        int coreLoops;
        long turns;
        long crowdedTurns;

        private final List<Counter> counters = new ArrayList<>();
        private final SimulatedDisk disk;
        private SimulatedProcess process;
        private int pendingWrites;
        private final Set<Long> flushed = new HashSet<>();
        private long flushNanos;

        Host(NodeId node) {
            this.node = node;
            disk = new SimulatedDisk(time, node.value());
            disk.faults().setLatency(DiskLatency.FAST);
        }

        void boot() throws IOException {
            boot(1);
        }

        void boot(int coreLoops) throws IOException {
            this.coreLoops = coreLoops;
            int number = processes++;
            MachineClock clock = MachineClock.exact(time);
            process =
                    new SimulatedProcess(time, clock, SchedulingDelays.CALM, node.value(), number);
            FileStorage storage =
                    FileStorage.on(disk.mount(), time.random().fork("disk " + number));
            RaftHost host =
                    RaftHost.builder()
                            .memoryBytes(SimulatedProcess.MEMORY_BYTES)
                            .cluster("busy")
                            .node(node.value())
                            .peers("n0=simulated:1", "n1=simulated:2", "n2=simulated:3")
                            .storage(safety.watch(node, storage.withSegmentBytes(1 << 20)))
                            .transport(network.transport(node, process, lendsLoop))
                            .workers(process)
                            .clock(clock)
                            .seed(number)
                            .coreThreads(coreLoops)
                            .applyThreads(1)
                            .options(options)
                            .metrics(
                                    metrics == Metrics.ON ? new RaftMetrics() {} : RaftMetrics.NONE)
                            .listener(safety.listener(node))
                            .start();
            for (Client client : clients) {
                Counter counter = new Counter();
                counters.add(counter);
                groups.add(host.open(client.id.name(), safety.watch(client.id, node, counter)));
            }
        }

        void losePower() {
            process.kill();
            disk.losePower();
            groups.clear();
            counters.clear();
            pendingWrites = 0;
        }

        /** Infers turns from the groups in each flush. */
        private void countTurn(long group) {
            if (flushNanos != time.now()) {
                flushNanos = time.now();
                flushed.clear();
            }
            if (flushed.add(group)) {
                // A host with many loops sends small frames, so its peers' batches are small too.
                if (hosts.stream().allMatch(host -> host.coreLoops == 1)) {
                    turns++;
                    if (flushed.size() >= DueTurns.MANY_GROUPS) {
                        crowdedTurns += flushed.size() == DueTurns.MANY_GROUPS ? flushed.size() : 1;
                    }
                }
                time.spend(turnNanos);
            }
        }
    }

    /** Sends the requests of one group and records their outcomes. */
    final class Client {
        int writes;
        int reads;
        int failures;
        long slowestNanos;

        private final int index;
        private final GroupId id;

        /** The result of each acknowledged command, which is its position among all commands. */
        private final Map<Long, Long> acknowledged = new HashMap<>();

        private final Set<Long> refused = new HashSet<>();

        /** The highest count that any completed request has returned. */
        private long observed;

        Client(int index) {
            this.index = index;
            this.id = GroupId.of("g" + index);
        }

        void write(Host host) {
            if (host.process.alive()) {
                long command = ++commands;
                long atLeast = observed + 1;
                long startNanos = time.now();
                writes++;
                host.pendingWrites++;
                var unused =
                        host.groups
                                .get(index)
                                .propose(Payload.of(command))
                                .whenComplete(
                                        (count, error) -> {
                                            host.pendingWrites--;
                                            if (error == null) {
                                                acknowledged.put(command, count.asLong());
                                                completed(count.asLong(), atLeast, startNanos);
                                            } else {
                                                failures++;
                                                if (error instanceof NotDone) {
                                                    refused.add(command);
                                                }
                                            }
                                        });
            }
        }

        void read(Host host) {
            if (host.process.alive()) {
                long atLeast = observed;
                long startNanos = time.now();
                var unused =
                        host.groups
                                .get(index)
                                .read(Payload.EMPTY)
                                .whenComplete(
                                        (count, error) -> {
                                            if (error == null) {
                                                reads++;
                                                completed(count.asLong(), atLeast, startNanos);
                                            } else {
                                                failures++;
                                            }
                                        });
            }
        }

        private void completed(long count, long atLeast, long startNanos) {
            if (count < atLeast) {
                time.fail(
                        new AssertionError(
                                id + " returned a stale count: " + count + " < " + atLeast));
            }
            observed = Math.max(observed, count);
            slowestNanos = Math.max(slowestNanos, time.now() - startNanos);
        }

        int acknowledgedWrites() {
            return acknowledged.size();
        }

        boolean hasConverged() {
            long count = hosts.get(0).counters.get(index).count();
            for (Host host : hosts) {
                var status = host.groups.get(index).status();
                if (host.counters.get(index).count() != count
                        || status.applied() != status.lastIndex()
                        || host.pendingWrites > 0) {
                    return false;
                }
            }
            return true;
        }

        /** Checks that each acknowledged command was applied once, and no refused one at all. */
        void verifyHistory() {
            Map<Long, Long> positions = new HashMap<>();
            List<Command> applied = safety.commands(id);
            for (int i = 0; i < applied.size(); i++) {
                positions.put(applied.get(i).payload().asLong(), i + 1L);
            }
            assertThat(positions.size())
                    .as("distinct commands of %s", id)
                    .isEqualTo(applied.size());
            assertThat(positions).as("commands of %s", id).containsAllEntriesOf(acknowledged);
            assertThat(refused).as("refused commands of %s", id).noneMatch(positions::containsKey);
        }

        @Override
        public String toString() {
            return id.name();
        }
    }
}
