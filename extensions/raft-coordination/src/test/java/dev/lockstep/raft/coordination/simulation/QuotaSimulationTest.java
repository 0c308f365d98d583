package dev.lockstep.raft.coordination.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.client.member.QuotaKeeper;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.coordination.state.CoordinationMachine;
import dev.lockstep.raft.coordination.state.data.BucketTable;
import dev.lockstep.raft.coordination.state.data.RateLimit;
import dev.lockstep.raft.model.MemberCapabilities;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.engine.MachineClock;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.disk.SimulatedDisk;
import dev.lockstep.raft.testkit.engine.net.MessageCodec;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.sim.SchedulingDelays;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class QuotaSimulationTest {
    private static final List<NodeId> NODES =
            List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("n3"));
    private static final NodeId N1 = NODES.get(0);
    private static final NodeId N3 = NODES.get(2);
    private static final long MIB = 1 << 20;

    private final VirtualTime time = new VirtualTime(1);
    private final SimulatedNetwork network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
    private final Map<NodeId, SimulatedProcess> processes = new HashMap<>();
    private final Map<NodeId, SimulatedDisk> disks = new HashMap<>();
    private final Map<NodeId, Coordination> members = new TreeMap<>();
    private int boots;

    private RaftHost start(NodeId node, long budgetBytes) throws IOException {
        String name = node.value();
        SimulatedDisk disk = disks.computeIfAbsent(node, id -> new SimulatedDisk(time, name));
        MachineClock clock = MachineClock.exact(time);
        var process = new SimulatedProcess(time, clock, SchedulingDelays.CALM, name, boots++);
        processes.put(node, process);
        return RaftHost.builder()
                .cluster("test")
                .node(name)
                .peers(NODES.stream().map(id -> new PeerAddress(id, id.value(), 1)).toList())
                .storage(
                        FileStorage.on(disk.mount(), time.random().fork("boot " + boots))
                                .withSegmentBytes(1 << 20))
                .transport(network.transport(node, process, true))
                .options(RaftOptions.defaults().with().compareStateEvery(10).build())
                .memoryBytes(budgetBytes)
                .workers(process)
                .clock(clock)
                .seed(1)
                .start();
    }

    private void kill(NodeId node) {
        processes.get(node).kill();
        disks.get(node).losePower();
    }

    private void pass(int millis) {
        time.runFor(Duration.ofMillis(millis).toNanos());
    }

    private <T> T await(CompletableFuture<T> future) {
        assertThat(time.runUntil(future::isDone, Duration.ofMinutes(1).toNanos())).isTrue();
        return future.join();
    }

    /** The third host has the smallest budget, which gives a quota of 1 MiB. */
    private void open(NodeId node) throws IOException {
        open(node, node.equals(N3) ? 4 * MIB : 16 * MIB);
    }

    private void open(NodeId node, long budgetBytes) throws IOException {
        RaftHost host = start(node, budgetBytes);
        members.put(
                node,
                Coordination.builder()
                        .clock(MachineClock.exact(time))
                        .workers(processes.get(node))
                        .open(host));
    }

    private void openAll() throws IOException {
        for (NodeId node : NODES) {
            open(node);
        }
        pass(5000);
    }

    private void commit(Write write) {
        DistributedMap map = members.get(N1).map("m");
        await(map.commitAsync(Transaction.of(write)));
    }

    private static Write put(String key, int size) {
        return Write.put(key, Payload.wrap(new byte[size]));
    }

    private void fillAndCheck() {
        assertThatThrownBy(
                        () -> {
                            for (int i = 0; i < 100; i++) {
                                commit(put("k" + i, 32 << 10));
                            }
                        })
                .hasCauseInstanceOf(NotDone.class)
                .hasMessageContaining("quota for maps, atomic longs and latches is 1048576 bytes")
                .hasMessageContaining("Delete keys, atomic longs or latches")
                .hasMessageContaining("smallest memory budget among the members");
        pass(1000);
        assertThat(members.get(N1).quotas().get("data").usedBytes())
                .isBetween(MIB - 40_000, MIB + 40_000);
        commit(put("k0", 32 << 10));
        await(members.get(N1).leaseAsync(Duration.ofSeconds(10)));
    }

    @Test
    void quotaOfTheSmallestMemberHoldsAfterARestartWithoutIt() throws IOException {
        openAll();
        fillAndCheck();
        await(((RaftGroup) members.get(N1).group()).snapshot());
        NODES.forEach(this::kill);
        open(N1);
        open(NODES.get(1));
        pass(5000);
        fillAndCheck();
        commit(Write.delete("k0"));
        commit(put("other", 16 << 10));

        open(N3, 16 * MIB);
        pass(10_000);
        commit(put("after the smallest member has grown", 256 << 10));
    }

    @Test
    void leaderStillChangesTheQuotaAfterAnAttemptHasFailed() throws IOException {
        openAll();
        RaftGroup group = (RaftGroup) members.get(N1).group();
        await(((RaftGroup) members.get(group.status().leader()).group()).transferLeadership(N1));
        for (int i = 0; i < 4; i++) {
            commit(put("k" + i, 200 << 10));
        }
        long written = group.status().lastIndex();
        kill(NODES.get(1));
        kill(N3);
        pass(120_000);
        assertThat(group.status().lastIndex()).as("the attempt").isEqualTo(written + 1);

        open(NODES.get(1));
        pass(10_000);
        open(N3, 16 * MIB);
        pass(10_000);
        assertThat(group.status().leader()).isEqualTo(N1);
        assertThat(members.get(N1).quotas().get("data").quotaBytes()).isEqualTo(4 * MIB);
    }

    /** Only a command drops refilled limiters, and the local limit refuses new ones. */
    @Test
    void fullRateLimitersRecoverBesideAnOlderMember() throws IOException {
        List<RaftGroup> groups = new ArrayList<>();
        for (NodeId node : NODES) {
            CoordinationMachine machine = new CoordinationMachine();
            RaftGroup group = start(node, 4 * MIB).open("coordination", machine);
            groups.add(group);
            var connection = new Connection(group, MachineClock.exact(time), processes.get(node));
            RaftGroup view = withCapabilities(group, new MemberCapabilities(0, 64 << 10));
            connection.loop().execute(new QuotaKeeper(connection, view, machine.quota())::run);
        }
        pass(5000);
        IntConsumer take =
                i -> {
                    RateLimit limit = new RateLimit("r" + i, 1, 1, 10_000);
                    await(groups.get(0).propose(BucketTable.request(limit, 1)));
                    pass(10);
                };
        assertThatThrownBy(() -> IntStream.range(100, 200).forEach(take))
                .hasMessageContaining("quota for rate limiters is 4096 bytes");
        pass(15_000);
        take.accept(200);
    }

    private static RaftGroup withCapabilities(RaftGroup group, MemberCapabilities members) {
        return (RaftGroup)
                Proxy.newProxyInstance(
                        RaftGroup.class.getClassLoader(),
                        new Class<?>[] {RaftGroup.class},
                        (proxy, method, arguments) ->
                                method.getName().equals("capabilities")
                                        ? members
                                        : method.invoke(group, arguments));
    }

    @Test
    void warningNamesTheMemberThatRestartsWithASmallerBudget() throws IOException {
        LoggedLines logged = new LoggedLines(QuotaKeeper.class, Level.WARN);
        try (logged) {
            for (NodeId node : NODES) {
                open(node, 4 * MIB);
            }
            pass(5000);
            fillAndCheck();
            assertThat(logged.all()).as("warnings with equal budgets").isEmpty();
            kill(N3);
            open(N3, 2 * MIB);
            pass(10_000);
        }
        assertThat(logged.messages())
                .singleElement()
                .asString()
                .contains("Member n3 ", "(2097152 bytes)", "to 524288 bytes");
    }

    @Test
    void hostsRefuseGrowthWhileAMemberIsDown() throws IOException {
        openAll();
        kill(N3);
        pass(10_000);
        fillAndCheck();
    }
}
