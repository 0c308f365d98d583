package dev.lockstep.raft.testkit.runtime.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.spi.Workers;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.engine.MachineClock;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.disk.SimulatedDisk;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.sim.SchedulingDelays;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A host whose core loops share one CPU, and spend virtual time on each reading of the clock and
 * each message.
 */
final class StarvedHost implements Clock, Transport, RaftListener, Workers {
    final List<EventLoop> coreLoops = new ArrayList<>();
    final List<RaftGroup> groups = new ArrayList<>();
    private final VirtualTime time;
    private final MachineClock clock;
    final SimulatedProcess process;
    final Transport transport;
    final RaftHost host;
    long costNanos;
    long busyUntilNanos;
    long stalledUntilNanos;
    int elections;

    StarvedHost(VirtualTime time, SimulatedNetwork network, int number, int loops)
            throws IOException {
        this.time = time;
        this.clock = MachineClock.exact(time);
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
