package dev.lockstep.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.engine.MachineClock;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.disk.SimulatedDisk;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.machines.Echo;
import dev.lockstep.raft.testkit.sim.SchedulingDelays;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Three hosts with a busy group and another group, both led by n0, on slow simulated links. */
class SlowLinkTest {
    private static final long SECOND = 1_000_000_000;
    private static final long MBIT = 125_000;
    private static final int MIB = 1 << 20;
    private static final NodeId LEADER = NodeId.of("n0");

    private final VirtualTime time = new VirtualTime(5);
    private final SimulatedNetwork network =
            new SimulatedNetwork(time, (envelope, to) -> muted(envelope));
    private final List<RaftGroup> busy = new ArrayList<>();
    private final List<RaftGroup> other = new ArrayList<>();
    private final List<String> disruptions = new ArrayList<>();
    private boolean otherLeaderIsMute;
    private long sentBytes;

    /** Redirects the messages of the other group's leader to a group that does not exist. */
    private Envelope muted(Envelope envelope) {
        return otherLeaderIsMute
                        && envelope.group() == GroupId.of("other").key()
                        && envelope.from().node().equals(LEADER)
                ? new Envelope(1, envelope.from(), envelope.message())
                : envelope;
    }

    private void start(boolean quiescent) throws IOException {
        RaftOptions options =
                RaftOptions.defaults()
                        .with()
                        .maxPayloadBytes(8 * MIB)
                        .proposalTimeout(Duration.ofMinutes(4))
                        .sleepAfter(Duration.ofSeconds(quiescent ? 2 : 0))
                        .build();
        RaftListener listener =
                new RaftListener() {
                    @Override
                    public void roleChanged(GroupId group, Role role, long term, NodeId leader) {
                        disruptions.add(group + " " + role);
                    }

                    @Override
                    public void hostSuspected(NodeId host, int replicas) {
                        disruptions.add(host + " suspected");
                    }
                };
        for (int i = 0; i < 3; i++) {
            String node = "n" + i;
            MachineClock clock = MachineClock.exact(time);
            SimulatedProcess process =
                    new SimulatedProcess(time, clock, SchedulingDelays.CALM, node, i);
            RaftHost host =
                    RaftHost.builder()
                            .cluster("test")
                            .node(node)
                            .peers("n0=h:1", "n1=h:2", "n2=h:3")
                            .storage(
                                    FileStorage.on(
                                                    new SimulatedDisk(time, node).mount(),
                                                    time.random().fork(node))
                                            .withSegmentBytes(MIB))
                            .transport(network.transport(NodeId.of(node), process, true))
                            .workers(process)
                            .clock(clock)
                            .seed(i)
                            .coreThreads(2)
                            .applyThreads(1)
                            .options(options.with().electionPriority(i == 0 ? 100 : 99).build())
                            .listener(listener)
                            .start();
            busy.add(host.open("busy", new Echo()));
            other.add(host.open("other", new Echo()));
        }
        time.runFor(15 * SECOND);
        assertThat(List.of(busy.get(0), other.get(0)))
                .allMatch(group -> group.status().role() == Role.LEADER);
        disruptions.clear();
        network.watch(
                envelope -> {
                    if (envelope.message() instanceof AppendEntries append) {
                        append.entries().forEach(entry -> sentBytes += entry.payload().size());
                    } else if (envelope.message() instanceof ForwardProposal forward) {
                        sentBytes += forward.payload().size();
                    }
                });
    }

    private <T> T within(long seconds, CompletableFuture<T> call) {
        assertThat(time.runUntil(call::isDone, seconds * SECOND))
                .as("done in %d s", seconds)
                .isTrue();
        return call.join();
    }

    private CompletableFuture<Void> propose(int node, int count, int bytes) {
        CompletableFuture<?>[] calls = new CompletableFuture<?>[count];
        for (int i = 0; i < count; i++) {
            calls[i] = busy.get(node).propose(Payload.wrap(new byte[bytes]));
        }
        return CompletableFuture.allOf(calls);
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({
        "0, 1, 1000000, false",
        "0, 1, 8000000, true",
        "0, 50, 60000, false",
        "1, 1, 1000000, true"
    })
    void commandsCrossEachLinkOnceWithoutAnElection(
            int node, int count, int bytes, boolean quiescent) throws IOException {
        start(quiescent);
        network.setBandwidth(MBIT);
        long total = (long) count * bytes;
        within((node == 0 ? 1 : 3) * total / MBIT * 11 / 10 + 1, propose(node, count, bytes));
        assertThat(disruptions).isEmpty();
        assertThat(sentBytes).isEqualTo((2 + node) * total);
    }

    @Test
    void sessionDoesNotRetryACommandInTransit() throws IOException {
        start(false);
        RaftSession session = within(1, busy.get(1).openSession());
        network.setBandwidth(MBIT);
        var call = session.propose(Payload.wrap(new byte[MIB]));
        time.runFor(17 * SECOND);
        assertThat(sentBytes / MIB).isEqualTo(3);
        within(20, call);
    }

    @Test
    void otherGroupReadsDuringATransfer() throws IOException {
        start(true);
        network.setBandwidth(MBIT);
        CompletableFuture<Void> call = propose(0, 1, MIB);
        time.runFor(2 * SECOND);
        within(1, other.get(0).read(Payload.EMPTY, ReadLevel.LINEARIZABLE));
        assertThat(call).isNotDone();
    }

    /** Leaves megabytes in the buffers of links that have become slow. */
    private CompletableFuture<Void> collapseBandwidth(int node) {
        network.setBandwidth(10_000 * MBIT);
        within(1, propose(node, 3, MIB));
        network.setBandwidth(MBIT);
        return propose(node, 2, MIB);
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({"0, false", "0, true", "1, false", "1, true"})
    void suddenLossOfBandwidthCausesNoElection(int node, boolean quiescent) throws IOException {
        start(quiescent);
        within(60, collapseBandwidth(node));
        assertThat(disruptions).isEmpty();
    }

    @Test
    void followerThatReceivesBulkDataRefusesAPreVote() throws IOException {
        start(false);
        long term = other.get(1).status().term();
        CompletableFuture<Void> call = collapseBandwidth(0);
        network.partition(List.of(LEADER), List.of(NodeId.of("n2")));
        within(20, call);
        assertThat(other.get(1).status().term()).isEqualTo(term);
    }

    @Test
    void bulkTrafficDoesNotConfirmARead() throws IOException {
        start(false);
        CompletableFuture<Void> call = collapseBandwidth(0);
        time.runFor(SECOND);
        var read = other.get(0).read(Payload.EMPTY, ReadLevel.LINEARIZABLE);
        time.runFor(5 * SECOND);
        assertThat(read).isNotDone();
        within(20, CompletableFuture.allOf(call, read));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void leaderThatIsCutOffDuringATransferIsReplaced(boolean collapse) throws IOException {
        start(false);
        network.setBandwidth(MBIT);
        CompletableFuture<Void> unused = collapse ? collapseBandwidth(0) : propose(0, 1, MIB);
        time.runFor(3 * SECOND);
        network.partition(List.of(LEADER), List.of(NodeId.of("n1"), NodeId.of("n2")));
        assertReplaced(busy);
    }

    @Test
    void trafficOfAnotherGroupDoesNotHideASilentLeader() throws IOException {
        start(false);
        network.setBandwidth(MBIT);
        CompletableFuture<Void> call = propose(0, 1, MIB);
        time.runFor(SECOND);
        otherLeaderIsMute = true;
        assertReplaced(other);
        assertThat(call).isNotDone();
    }

    private void assertReplaced(List<RaftGroup> replicas) {
        time.runFor(5 * SECOND / 2);
        assertThat(replicas.get(0).status().role()).isNotEqualTo(Role.LEADER);
        assertThat(replicas).anyMatch(group -> group.status().role() == Role.LEADER);
    }
}
