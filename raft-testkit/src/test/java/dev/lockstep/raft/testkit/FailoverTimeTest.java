package dev.lockstep.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.disk.DiskLatency;
import dev.lockstep.raft.testkit.engine.MachineClock;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.disk.SimulatedDisk;
import dev.lockstep.raft.testkit.engine.net.MessageCodec;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.machines.Echo;
import dev.lockstep.raft.testkit.net.NetworkFaults;
import dev.lockstep.raft.testkit.sim.SchedulingDelays;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Kills busy leaders with default options, and measures the simulated time to the next commit. */
@Tag("slow")
@Tag("simulation")
class FailoverTimeTest {
    private static final long MILLI = 1_000_000;
    private static final int SEEDS = Integer.getInteger("seeds", 25);
    private static final int KILLS_PER_SEED = 4;

    @ParameterizedTest(name = "{0} nodes, links of up to {1} ms, loaded: {2}")
    @CsvSource({
        "3, 1, false, 80, 500",
        "5, 1, false, 80, 500",
        "3, 1, true, 120, 500",
        "5, 1, true, 120, 500",
        "3, 100, false, 1000, 4000",
        "5, 100, false, 1000, 4000"
    })
    void nextLeaderCommitsSoon(
            int nodes, long linkMillis, boolean loaded, long medianMillis, long maxMillis)
            throws IOException {
        List<Long> millis = new ArrayList<>();
        for (int seed = 1; seed <= SEEDS; seed++) {
            Cluster cluster =
                    new Cluster(
                            seed,
                            nodes,
                            linkMillis * MILLI,
                            loaded ? SchedulingDelays.LOADED : SchedulingDelays.CALM);
            for (int kill = 0; kill < KILLS_PER_SEED; kill++) {
                long downtime = cluster.failOver() / MILLI;
                assertThat(downtime).as("seed %d, kill %d", seed, kill).isLessThan(maxMillis);
                millis.add(downtime);
            }
        }
        millis.sort(null);
        assertThat(millis.get(millis.size() / 2)).isLessThan(medianMillis);
    }

    private static final class Cluster {
        final VirtualTime time;
        final SimulatedNetwork network;
        final SchedulingDelays scheduling;
        final List<Host> hosts;
        int processes;

        Cluster(long seed, int nodes, long linkNanos, SchedulingDelays scheduling)
                throws IOException {
            this.scheduling = scheduling;
            time = new VirtualTime(seed);
            network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
            network.setFaults(new NetworkFaults(linkNanos / 4, linkNanos, 0, 0, 0, 1, false, 0));
            hosts = IntStream.rangeClosed(1, nodes).mapToObj(i -> new Host("n" + i)).toList();
            for (Host host : hosts) {
                host.start();
            }
        }

        /** Kills the leader with writes in flight, restarts it, and returns the downtime. */
        long failOver() throws IOException {
            commit();
            time.runFor(800 * MILLI); // for the restarted host to connect
            Host leader = commit();
            for (int i = 0; i < 8; i++) {
                var unused = leader.group.propose(Payload.EMPTY);
                time.runFor(MILLI / 4);
            }
            long killedNanos = time.now();
            leader.up = false;
            leader.process.kill();
            leader.disk.losePower();
            commit();
            long downtime = time.now() - killedNanos;
            leader.start();
            return downtime;
        }

        /** Commits a write on a leader, and returns that leader. */
        Host commit() {
            for (int attempt = 0; attempt < 5; attempt++) {
                await(() -> hosts.stream().anyMatch(Host::leads));
                Host leader = hosts.stream().filter(Host::leads).findFirst().orElseThrow();
                CompletableFuture<?> write = leader.group.propose(Payload.EMPTY);
                await(write::isDone);
                if (!write.isCompletedExceptionally()) {
                    return leader;
                }
            }
            throw new AssertionError("five leaders in a row failed to commit");
        }

        void await(BooleanSupplier condition) {
            assertThat(time.runUntil(condition, 30_000 * MILLI)).isTrue();
        }

        private final class Host {
            final String name;
            final MachineClock clock = MachineClock.exact(time);
            final SimulatedDisk disk;
            SimulatedProcess process;
            RaftGroup group;
            boolean up;

            Host(String name) {
                this.name = name;
                disk = new SimulatedDisk(time, name);
                disk.faults().setLatency(DiskLatency.FAST);
            }

            void start() throws IOException {
                process = new SimulatedProcess(time, clock, scheduling, name, processes++);
                List<String> peers =
                        hosts.stream().map(host -> host.name + "=" + host.name + ":1").toList();
                group =
                        RaftHost.builder()
                                .cluster("test")
                                .node(name)
                                .peers(String.join(",", peers))
                                .storage(
                                        FileStorage.on(
                                                        disk.mount(),
                                                        time.random().fork("disk " + processes))
                                                .withSegmentBytes(64 << 10))
                                .transport(network.transport(NodeId.of(name), process, true))
                                .workers(process)
                                .clock(clock)
                                .seed(
                                        time.random()
                                                .fork("host " + processes)
                                                .nextLong(Long.MAX_VALUE))
                                .coreThreads(1)
                                .applyThreads(1)
                                .start()
                                .open("g", new Echo());
                up = true;
            }

            boolean leads() {
                return up && group.status().role() == Role.LEADER;
            }
        }
    }
}
