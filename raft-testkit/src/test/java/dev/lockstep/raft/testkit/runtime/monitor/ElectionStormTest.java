package dev.lockstep.raft.testkit.runtime.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.spi.Workers;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.disk.SimulatedDisk;
import dev.lockstep.raft.testkit.machines.Sum;
import dev.lockstep.raft.testkit.net.MessageCodec;
import dev.lockstep.raft.testkit.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.sim.MachineClock;
import dev.lockstep.raft.testkit.sim.SchedulingDelays;
import dev.lockstep.raft.testkit.sim.SimulatedProcess;
import dev.lockstep.raft.testkit.sim.VirtualTime;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Many groups on hosts whose core loops get too little CPU, in simulated time. */
@Tag("slow")
@Tag("simulation")
@Isolated
class ElectionStormTest {
    private static final int GROUPS = 100;
    private static final long SECOND = 1_000_000_000;

    private VirtualTime time;
    private SimulatedNetwork network;
    private final List<Host> hosts = new ArrayList<>();

    @AutoClose
    private final LoggedLines log =
            new LoggedLines("dev.lockstep.raft.runtime.monitor", Level.WARN);

    private int elections;

    /**
     * A host whose core loops share one CPU, and spend virtual time on each reading of the clock
     * and each message.
     */
    private final class Host implements Clock, Transport, RaftListener, Workers {
        final List<EventLoop> coreLoops = new ArrayList<>();
        final List<RaftGroup> groups = new ArrayList<>();
        final MachineClock clock = MachineClock.exact(time);
        final SimulatedProcess process;
        final Transport transport;
        final RaftHost host;
        long costNanos;
        long busyUntilNanos;
        long stalledUntilNanos;

        Host(int number, int loops) throws IOException {
            String node = "n" + number;
            process = new SimulatedProcess(time, clock, SchedulingDelays.CALM, node, number);
            transport = network.transport(NodeId.of(node), process, true);
            coreLoops.add(transport.loop());
            host =
                    RaftHost.builder()
                            .memoryBytes(SimulatedProcess.MEMORY_BYTES)
                            .cluster("storm")
                            .node(node)
                            .peers("n0=simulated:1", "n1=simulated:2", "n2=simulated:3")
                            .storage(
                                    FileStorage.on(
                                                    new SimulatedDisk(time, node).mount(),
                                                    time.random().fork(node))
                                            .withSegmentBytes(1 << 20))
                            .transport(this)
                            .workers(this)
                            .clock(this)
                            .seed(number)
                            .coreThreads(loops)
                            .applyThreads(1)
                            .listener(this)
                            .start();
            assertThat(coreLoops).hasSizeGreaterThanOrEqualTo(loops);
        }

        /** Charges one step. All loops wait until the CPU has caught up with the current task. */
        private void work() {
            if (costNanos > 0 && coreLoops.stream().anyMatch(EventLoop::inLoop)) {
                busyUntilNanos = time.now() + busyNanos() + costNanos;
                if (!process.paused()) {
                    process.pause();
                    resumeWhenIdle();
                }
            }
        }

        private void resumeWhenIdle() {
            if (busyNanos() > 0) {
                time.after(busyNanos(), "cpu", this::resumeWhenIdle);
            } else {
                process.resume();
            }
        }

        private long busyNanos() {
            return Math.max(0, busyUntilNanos - time.now());
        }

        @Override
        public long nanoTime() {
            work();
            return clock.nanoTime() + busyNanos();
        }

        @Override
        public long wallMillis() {
            return clock.wallMillis() + busyNanos() / 1_000_000;
        }

        @Override
        public void start(HostIdentity self, Peers peers, Receiver receiver) throws IOException {
            transport.start(self, peers, receiver);
        }

        @Override
        public EventLoop loop() {
            return transport.loop();
        }

        @Override
        public EventLoop loop(String name) {
            EventLoop loop = process.loop(name);
            if (name.startsWith("core")) {
                coreLoops.add(loop);
            }
            return name.equals("core-1") ? stallable(loop) : loop;
        }

        private EventLoop stallable(EventLoop loop) {
            return new EventLoop() {
                @Override
                public void execute(Runnable task) {
                    if (time.now() < stalledUntilNanos) {
                        time.after(stalledUntilNanos - time.now(), "stall", () -> execute(task));
                    } else {
                        loop.execute(task);
                    }
                }

                @Override
                public Cancellation at(long deadlineNanos, Runnable task) {
                    return loop.at(deadlineNanos, task);
                }

                @Override
                public boolean inLoop() {
                    return loop.inLoop();
                }

                @Override
                public void close() {
                    loop.close();
                }
            };
        }

        @Override
        public boolean canStall() {
            return false;
        }

        @Override
        public boolean send(NodeId to, Envelope envelope) {
            work();
            return transport.send(to, envelope);
        }

        @Override
        public void flush() {
            time.after(busyNanos(), "flush", transport::flush);
        }

        @Override
        public void close() {
            transport.close();
        }

        @Override
        public void roleChanged(GroupId group, Role role, long term, NodeId leader) {
            elections += role == Role.LEADER ? 1 : 0;
        }
    }

    private void start(int coreLoops) throws IOException {
        start(coreLoops, 7);
    }

    private void start(int coreLoops, long seed) throws IOException {
        time = new VirtualTime(seed);
        network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
        for (int i = 0; i < 3; i++) {
            hosts.add(new Host(i, coreLoops));
        }
        for (Host each : hosts) {
            for (int i = 0; i < GROUPS; i++) {
                each.groups.add(each.host.open("g" + i, new Sum()));
            }
        }
    }

    /** Counts the groups whose replicas all name the same leader, which is running. */
    private int led() {
        int led = 0;
        for (int i = 0; i < GROUPS; i++) {
            int group = i;
            var statuses = hosts.stream().map(each -> each.groups.get(group).status()).toList();
            if (statuses.stream().anyMatch(status -> status.role() == Role.LEADER)
                    && statuses.stream().map(status -> status.leader()).distinct().count() == 1) {
                led++;
            }
        }
        return led;
    }

    private void starve(long... costsMicros) {
        for (int i = 0; i < costsMicros.length; i++) {
            hosts.get(i).costNanos = costsMicros[i] * 1_000;
        }
    }

    /** Allows the storm some time, and then requires a minute with at most stray elections. */
    private void assertSettlesWithin(int seconds) {
        time.runFor(seconds * SECOND);
        int before = elections;
        for (int i = 0; i < 6; i++) {
            assertThat(led()).as("groups with a leader").isEqualTo(GROUPS);
            time.runFor(10 * SECOND);
        }
        assertThat(elections - before).as("elections").isLessThanOrEqualTo(GROUPS / 50);
    }

    private List<String> warnings() {
        return log.messages();
    }

    @ParameterizedTest
    @CsvSource({"1000, 1000, 1000", "500, 1000, 2000", "0, 2000, 2000"})
    void leadersSettleOnStarvedHosts(long first, long second, long third) throws IOException {
        start(1);
        time.runFor(2 * SECOND);
        starve(first, second, third);

        assertSettlesWithin(90);
    }

    @ParameterizedTest
    @CsvSource({"7, 500, 1000", "2, 0, 2000"})
    void nineInTenGroupsKeepALeaderOnSixteenStarvedLoops(long seed, long first, long second)
            throws IOException {
        start(16, seed);
        time.runFor(2 * SECOND);
        starve(first, second, 2000);
        time.runFor(90 * SECOND);

        for (int i = 0; i < 6; i++) {
            assertThat(led()).as("groups with a leader").isGreaterThanOrEqualTo(GROUPS * 9 / 10);
            time.runFor(10 * SECOND);
        }
    }

    @Test
    void groupsFailOverToAStarvedMajority() throws IOException {
        start(1);
        time.runFor(2 * SECOND);
        starve(0, 0, 2000);
        hosts.remove(0).process.kill();

        assertSettlesWithin(90);
    }

    @Test
    void starvedHostsBootstrapAndBlameTheCpuInsteadOfTheirClocks() throws IOException {
        start(1);
        starve(1000, 3000, 3000);

        assertSettlesWithin(240);
        assertThat(warnings())
                .anyMatch(line -> line.contains("short of CPU"))
                .noneMatch(line -> line.contains("wall clock"));
    }

    @Test
    void oneStalledLoopDoesNotSlowALaterFailover() throws IOException {
        start(4);
        time.runFor(2 * SECOND);
        hosts.get(0).stalledUntilNanos = time.now() + 10 * SECOND;
        time.runFor(13 * SECOND);
        assertThat(warnings()).anyMatch(line -> line.contains("stretched"));

        hosts.remove(0).process.pause();
        time.runFor(4 * SECOND);

        assertThat(led()).isEqualTo(GROUPS);
    }

    @Test
    void silentHostIsReplacedPromptlyOnceStarvationHasEnded() throws IOException {
        start(16);
        time.runFor(2 * SECOND);
        starve(0, 2000, 2000);
        time.runFor(30 * SECOND);
        starve(0, 0, 0);
        time.runFor(5 * SECOND);
        hosts.remove(0).process.pause();

        time.runFor(4 * SECOND);

        assertThat(led()).isEqualTo(GROUPS);
    }
}
