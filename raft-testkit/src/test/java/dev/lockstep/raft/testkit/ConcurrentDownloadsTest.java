package dev.lockstep.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.MemoryUse;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.engine.MachineClock;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.disk.SimulatedDisk;
import dev.lockstep.raft.testkit.engine.net.MessageCodec;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.sim.SchedulingDelays;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulated hosts with a small memory budget, whose node 2 needs a snapshot of every group. */
@Tag("slow")
@Tag("simulation")
class ConcurrentDownloadsTest {
    private static final long SECOND = 1_000_000_000;
    private static final int GROUPS = 24;
    private static final List<Integer> CORE_LOOPS = List.of(8, 2, 16);
    private static final int STATE_BYTES = 100 << 10;
    private static final int BUDGET_BYTES = 4 << 20;

    private final VirtualTime time = new VirtualTime(1);
    private final SimulatedNetwork network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
    private final List<RaftHost> hosts = new ArrayList<>();
    private final RaftGroup[][] groups = new RaftGroup[3][GROUPS];
    private long mostDownloads;

    @Test
    void downloadsTakeTurnsWithinTheBudget() throws IOException {
        startWithLaggingHost();
        network.mendAll();
        network.slow(node(0), node(2), SECOND / 100);
        assertCatchesUp(10);
        assertThat(mostDownloads).isBetween(2L, 4L);
    }

    @Test
    void downloadsFromALostSourceResumeFromAnother() throws IOException {
        startWithLaggingHost();
        network.mendAll();
        network.slow(node(0), node(2), SECOND / 100);
        await(10, () -> downloads() > 1);
        network.partition(List.of(node(0)), List.of(node(1), node(2)));
        assertCatchesUp(30);
    }

    private void assertCatchesUp(int seconds) {
        await(
                seconds,
                () -> {
                    mostDownloads = Math.max(mostDownloads, downloads());
                    assertThat(hosts).allMatch(host -> host.memory().usedBytes() < BUDGET_BYTES);
                    return List.of(groups[2]).stream()
                            .allMatch(group -> group.status().snapshot() > 0);
                });
        await(
                30,
                () ->
                        hosts.stream()
                                .allMatch(
                                        host -> host.memory().usedBytes(MemoryUse.SNAPSHOTS) == 0));
    }

    private long downloads() {
        var reports = List.of(groups[2]).stream().map(RaftGroup::report).toList();
        return reports.stream()
                .filter(report -> !join(report).snapshotTransfers().isEmpty())
                .count();
    }

    private void startWithLaggingHost() throws IOException {
        for (int i = 0; i < 3; i++) {
            start(i);
        }
        for (int g = 0; g < GROUPS; g++) {
            join(groups[0][g].propose(Payload.EMPTY));
            time.runFor(SECOND / 5);
            for (int i = 1; i < 3; i++) {
                if (groups[i][g].status().role() == Role.LEADER) {
                    join(groups[i][g].transferLeadership(node(0)));
                }
            }
        }
        network.partition(List.of(node(2)), List.of(node(0), node(1)));
        for (int round = 0; round < 2; round++) {
            for (int g = 0; g < GROUPS; g++) {
                join(groups[0][g].propose(Payload.EMPTY));
            }
            time.runFor(15 * SECOND); // the leaders stop keeping their logs for node 2
            for (int g = 0; g < GROUPS; g++) {
                join(groups[0][g].snapshot());
                join(groups[1][g].snapshot());
            }
        }
    }

    private void start(int i) throws IOException {
        String name = node(i).value();
        MachineClock clock = MachineClock.exact(time);
        SimulatedProcess process =
                new SimulatedProcess(time, clock, SchedulingDelays.CALM, name, i);
        RaftHost host =
                RaftHost.builder()
                        .cluster("test")
                        .node(name)
                        .peers("n0=simulated:1", "n1=simulated:2", "n2=simulated:3")
                        .storage(
                                FileStorage.on(
                                                new SimulatedDisk(time, name).mount(),
                                                time.random().fork(name))
                                        .withSegmentBytes(256 << 10))
                        .transport(network.transport(node(i), process, true))
                        .workers(process)
                        .clock(clock)
                        .seed(i)
                        .coreThreads(CORE_LOOPS.get(i))
                        .applyThreads(1)
                        .memoryBytes(BUDGET_BYTES)
                        .options(
                                RaftOptions.defaults()
                                        .with()
                                        .keptLogBytes(0)
                                        .snapshotChunkBytes(16 << 10)
                                        .build())
                        .start();
        hosts.add(host);
        for (int g = 0; g < GROUPS; g++) {
            groups[i][g] = host.open("g" + g, new LargeState());
        }
    }

    private <T> T join(CompletableFuture<T> future) {
        await(10, future::isDone);
        return future.join();
    }

    private void await(int seconds, BooleanSupplier done) {
        long deadline = time.now() + seconds * SECOND;
        while (!done.getAsBoolean()) {
            assertThat(time.now()).as("simulated time").isLessThan(deadline);
            time.runFor(SECOND / 200);
        }
    }

    private static NodeId node(int i) {
        return NodeId.of("n" + i);
    }

    private static final class LargeState implements StateMachine {
        @Override
        public Payload apply(Command command) {
            return Payload.EMPTY;
        }

        @Override
        public Payload query(Payload query) {
            return Payload.EMPTY;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> out.write(new byte[STATE_BYTES]);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            in.skipNBytes(STATE_BYTES);
        }
    }
}
