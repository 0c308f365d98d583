package dev.lockstep.raft.testkit.runtime.duty;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import dev.lockstep.raft.model.MemberCapabilities;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.model.QuotaUse;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.spi.Command;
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
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
class SessionQuotaSimulationTest {
    private static final List<NodeId> NODES =
            List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("n3"));
    private static final NodeId N1 = NODES.get(0);
    private static final NodeId N3 = NODES.get(2);
    private static final long MIB = 1 << 20;

    private final VirtualTime time = new VirtualTime(1);
    private final SimulatedNetwork network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
    private final Map<NodeId, SimulatedProcess> processes = new HashMap<>();
    private final Map<NodeId, SimulatedDisk> disks = new HashMap<>();
    private final Map<NodeId, List<RaftGroup>> groups = new TreeMap<>();
    private int boots;

    /** Counts its commands, and returns as many bytes as each asks for. */
    private static final class Reports implements StateMachine {
        private long count;

        @Override
        public Payload apply(Command command) {
            count++;
            return Payload.wrap(new byte[(int) command.payload().asLong()]);
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(count);
        }

        @Override
        public SnapshotSource snapshot() {
            long copy = count;
            return out -> out.writeLong(copy);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            count = in.readLong();
        }
    }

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

    /** The third host has the smallest budget. */
    private void open(NodeId node, int groupCount) throws IOException {
        RaftHost host = start(node, node.equals(N3) ? 4 * MIB : 16 * MIB);
        List<RaftGroup> opened = new ArrayList<>();
        for (int i = 0; i < groupCount; i++) {
            opened.add(host.open("g" + i, new Reports()));
        }
        groups.put(node, opened);
    }

    private RaftGroup openAll(int groupCount) throws IOException {
        for (NodeId node : NODES) {
            open(node, groupCount);
        }
        groups.values().forEach(all -> all.forEach(group -> await(group.awaitReady())));
        return groups.get(N1).get(0);
    }

    /** Proposes a command that releases no result, and returns its failure or null. */
    private Throwable hoard(RaftGroup group, SessionId session, long sequence, int resultSize) {
        return await(
                group.proposeOnce(new SessionCommand(session, sequence, 1, Payload.of(resultSize)))
                        .handle((result, failure) -> failure));
    }

    private long count(RaftGroup group) {
        return await(group.read(Payload.EMPTY)).asLong();
    }

    private static List<QuotaUse> usesOf(List<RaftGroup> all) {
        return all.stream().map(RaftGroup::sessionQuota).toList();
    }

    @Test
    void groupsShareTheQuotaOfTheSmallestMemberAndKeepItOverARestart() throws IOException {
        openAll(4);
        List<SessionId> sessions = new ArrayList<>();
        groups.get(N1).forEach(group -> sessions.add(await(group.openSession()).id()));
        for (int i = 0; i < 4; i++) {
            RaftGroup group = groups.get(N1).get(i);
            Throwable failure = null;
            for (int sequence = 1; failure == null && sequence < 50; sequence++) {
                failure = hoard(group, sessions.get(i), sequence, 32 << 10);
            }
            assertThat(failure).isInstanceOf(NotDone.class).hasMessageContaining("quota");
        }
        pass(100);
        List<QuotaUse> uses = usesOf(groups.get(N1));
        assertThat(uses).allMatch(use -> use.quotaBytes() > 0);
        // Each group may exceed its quota by one result, and a check may come one result late.
        assertThat(uses.stream().mapToLong(QuotaUse::usedBytes).sum())
                .isBetween(MIB / 8 * 7, MIB + 5 * (33 << 10));
        await(groups.get(N1).get(0).snapshot());
        NODES.forEach(this::kill);
        RaftGroup group = openAll(4);
        for (List<RaftGroup> all : groups.values()) {
            for (int i = 0; i < 4; i++) {
                QuotaUse use = all.get(i).sessionQuota();
                assertThat(use.usedBytes()).isEqualTo(uses.get(i).usedBytes());
                assertThat(use.quotaBytes()).isBetween(1L, uses.get(i).quotaBytes());
            }
        }
        long before = count(group);
        assertThat(hoard(group, sessions.get(0), 60, 1)).isInstanceOf(NotDone.class);
        assertThat(hoard(group, sessions.get(0), 1, 1)).as("a retry").isNull();
        assertThat(count(group)).isEqualTo(before);
    }

    @Test
    void idleSessionsOfManyGroupsDoNotLimitABusySession() throws IOException {
        RaftGroup group = openAll(40);
        for (int i = 0; i < 55; i++) {
            groups.get(N1).stream().map(RaftGroup::openSession).toList().forEach(this::await);
        }
        SessionId session = await(group.openSession()).id();
        for (int sequence = 1; sequence <= 100; sequence++) {
            assertThat(hoard(group, session, sequence, 1000)).isNull();
        }
        assertThat(usesOf(groups.get(N1))).allMatch(use -> use.quotaBytes() == 0);
    }

    @Test
    void memberThatIsDownStillDeterminesTheQuotaAfterARestart() throws IOException {
        RaftGroup group = restartWithoutThird(false);
        assertThat(group.capabilities())
                .isEqualTo(new MemberCapabilities(MemberCapabilities.CURRENT_LEVEL, 4 * MIB, N3));
        SessionId session = await(group.openSession()).id();
        for (int sequence = 1; sequence <= 12; sequence++) {
            Throwable unused = hoard(group, session, sequence, 256 << 10);
            pass(20);
        }
        assertThat(group.sessionQuota().quotaBytes()).isEqualTo(MIB / 8 * 7);
    }

    private RaftGroup restartWithoutThird(boolean forgetsIt) throws IOException {
        openAll(1);
        pass(1000);
        NODES.forEach(this::kill);
        for (NodeId node : NODES.subList(0, 2)) {
            if (forgetsIt) {
                disks.get(node).mount().delete("capabilities");
            }
            open(node, 1);
        }
        pass(10_000);
        return groups.get(N1).get(0);
    }

    @Test
    void unknownMemberPreventsAQuotaButNotTheLocalLimit() throws IOException {
        RaftGroup group = restartWithoutThird(true);
        assertThat(group.capabilities()).isEqualTo(new MemberCapabilities(0, 16 * MIB));
        SessionId session = await(group.openSession()).id();
        for (int sequence = 1; sequence <= 60; sequence++) {
            assertThat(hoard(group, session, sequence, 256 << 10)).isNull();
        }
        assertThat(group.sessionQuota().quotaBytes()).isZero();
        assertThat(hoard(group, session, 60, 1)).isInstanceOf(OutcomeUnknown.class);
        assertThat(count(group)).isEqualTo(60);

        open(N3, 1);
        pass(10_000);
        await(group.propose(Payload.of(1)));
        pass(1000);
        assertThat(groups.get(N3).get(0).status().fault()).isNull();
        assertThat(groups.get(N3).get(0).sessionQuota()).isEqualTo(group.sessionQuota());
        assertThat(group.sessionQuota().quotaBytes()).isEqualTo(MIB / 8 * 7);
    }

    @Test
    void warningNamesTheMemberThatLowersTheQuota() throws IOException {
        LoggedLines logged =
                new LoggedLines("dev.lockstep.raft.runtime.duty.SessionQuota", Level.WARN);
        try (logged) {
            RaftGroup group = openAll(1);
            SessionId session = await(group.openSession()).id();
            Throwable failure = null;
            for (int sequence = 1; failure == null && sequence < 50; sequence++) {
                failure = hoard(group, session, sequence, 64 << 10);
            }
            assertThat(failure).hasMessageContaining("'lockstep status' shows");
        }
        assertThat(logged.messages())
                .singleElement()
                .asString()
                .contains("Member n3 ", "(4194304 bytes)", "group g0 to 917504 bytes");
    }

    @Test
    void idleSessionsReleaseTheResultsThatTheyReceived() throws IOException {
        RaftGroup group = openAll(1);
        for (int i = 0; i < 30; i++) {
            RaftSession session = await(group.openSession());
            await(session.propose(Payload.of(i < 20 ? 256 << 10 : 4000)));
        }
        pass(300);
        assertThat(group.sessionQuota().usedBytes()).isEqualTo(30 * 256);
    }

    @Test
    void commandsRunOnceAtTheQuotaDespiteCrashes() throws IOException {
        RaftGroup group = openAll(1);
        Random random = new Random(1);
        RaftSession session = await(group.openSession());
        int done = 0;
        int unknown = 0;
        int refused = 0;
        for (int round = 0; round < 12; round++) {
            List<CompletableFuture<Throwable>> burst = new ArrayList<>();
            for (int i = 0; i < 60; i++) {
                burst.add(
                        session.propose(Payload.of(random.nextInt(96 << 10)))
                                .handle((result, failure) -> failure));
            }
            if (round % 3 == 2) {
                NodeId victim = NODES.get(1 + random.nextInt(2));
                await(group.transferLeadership(victim).exceptionally(failure -> victim));
                burst.add(session.propose(Payload.of(1000)).handle((result, failure) -> failure));
                pass(random.nextInt(3));
                kill(victim);
                open(victim, 1);
            }
            for (CompletableFuture<Throwable> each : burst) {
                Throwable failure = await(each);
                done += failure == null ? 1 : 0;
                unknown += failure instanceof OutcomeUnknown ? 1 : 0;
                refused += failure instanceof NotDone ? 1 : 0;
            }
            pass(2000);
        }
        assertThat(refused).isPositive();
        assertThat(count(group)).isBetween((long) done, (long) done + unknown);
        groups.values().forEach(all -> assertThat(all.get(0).status().fault()).isNull());
    }
}
