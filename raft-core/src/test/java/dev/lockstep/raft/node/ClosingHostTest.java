package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.Resignation;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/** A closing host transfers leadership, finishes accepted requests, and never waits forever. */
@Timeout(180)
@Isolated
class ClosingHostTest {
    private static final List<NodeId> ALONE = List.of(NodeId.of("n1"));
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(3);

    /** Timeouts long enough that none expires during a test. */
    private static final RaftOptions OPTIONS =
            RaftOptions.defaults()
                    .with()
                    .electionTimeout(Duration.ofSeconds(10))
                    .heartbeatInterval(Duration.ofMillis(200))
                    .proposalTimeout(Duration.ofSeconds(60))
                    .build();

    private final ThreeHosts cluster = new ThreeHosts(OPTIONS);
    private final Hang hang = new Hang();

    @AfterEach
    void stopAll() throws IOException {
        hang.end();
        cluster.close();
    }

    private static void assertCloseTimesOut(RaftHost host, String... messageParts) {
        long before = System.nanoTime();
        assertThatThrownBy(() -> host.close(CLOSE_TIMEOUT))
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll(messageParts);
        // The upper bound is wide, because the machine may be busy.
        assertThat(Duration.ofNanos(System.nanoTime() - before))
                .isBetween(CLOSE_TIMEOUT, CLOSE_TIMEOUT.multipliedBy(10));
    }

    @Test
    @Tag("slow")
    void closeNamesAStuckStateMachineAndReleasesTheDirectory() throws Exception {
        RaftHost host = cluster.startAlone("n1");
        SumMachine hanging =
                new SumMachine() {
                    @Override
                    public Payload apply(Command command) {
                        hang.here();
                        return super.apply(command);
                    }
                };
        RaftGroup group = host.open("hangs", ALONE, hanging);
        CompletableFuture<Payload> proposal = group.propose(Payload.of(1));
        hang.awaitBegun();
        CompletableFuture<Payload> read = group.read(Payload.EMPTY, ReadLevel.LOCAL);
        CompletableFuture<Void> stopped = group.stopped();
        assertCloseTimesOut(host, "loop apply-0 is stuck", "Hang.here", "directory is free");
        assertThatThrownBy(() -> get(proposal)).hasCauseInstanceOf(OutcomeUnknown.class);
        assertThatThrownBy(() -> get(read)).hasCauseInstanceOf(NotDone.class);
        assertThatThrownBy(() -> get(stopped)).hasCauseInstanceOf(OutcomeUnknown.class);
    }

    @Test
    @Tag("slow")
    void closeNamesAHungDiskAndKeepsTheDirectoryLocked() throws Exception {
        RaftHost host = cluster.startAlone("n1");
        RaftGroup group = host.open("sum", ALONE, new SumMachine());
        Payload unusedResponse = get(group.propose(Payload.of(1)));
        cluster.disk("n1").maySync = hang.free;
        CompletableFuture<Payload> proposal = group.propose(Payload.of(1));
        assertCloseTimesOut(host, "loop log is stuck", "directory stays locked");
        assertThatThrownBy(() -> get(proposal)).hasCauseInstanceOf(OutcomeUnknown.class);
        assertCloseTimesOut(host, "loop log is stuck"); // a second close waits too
        hang.end();
        host.close();
    }

    @Test
    void closeAcceptsAnUnboundedTimeout() throws Exception {
        RaftHost host = cluster.startAlone("n1");
        RaftGroup group = host.open("sum", ALONE, new SumMachine());
        host.close(ChronoUnit.FOREVER.getDuration());
        assertThatThrownBy(() -> get(group.propose(Payload.of(1))))
                .hasCauseInstanceOf(NotDone.class);
    }

    @Test
    void shutdownCallbackMayCloseTheHostAgain() throws Exception {
        AtomicReference<RaftHost> closing = new AtomicReference<>();
        AtomicReference<IOException> failed = new AtomicReference<>();
        RaftMetrics closingAgain =
                new RaftMetrics() {
                    @Override
                    public void hostClosed() {
                        try {
                            closing.get().close(Duration.ofSeconds(5));
                        } catch (IOException e) {
                            failed.set(e);
                        }
                    }
                };
        closing.set(cluster.measuredBy(node -> closingAgain).startAlone("n1"));
        closing.get().close(Duration.ofMinutes(1));
        assertThat(failed.get()).isNull();
    }

    @Test
    @Tag("slow")
    void closeNamesAHungSnapshot() throws Exception {
        RaftHost host = cluster.startAlone("n1");
        SumMachine slow =
                new SumMachine() {
                    @Override
                    public SnapshotSource snapshot() {
                        return out -> hang.here();
                    }
                };
        RaftGroup group = host.open("slow", ALONE, slow);
        Payload unusedResponse = get(group.propose(Payload.of(1)));
        CompletableFuture<Long> snapshot = group.snapshot();
        hang.awaitBegun();
        assertCloseTimesOut(host, "loop snapshot-0 is stuck", "directory stays locked");
        assertThatThrownBy(() -> get(snapshot)).hasCauseInstanceOf(NotDone.class);
    }

    /** Covers the leader, and a follower that forwards its requests to the next leader. */
    @Test
    @Tag("slow")
    void acceptedRequestsCompleteBeforeShutdown() throws Exception {
        cluster.startAll(SumMachine::new);
        cluster.add("n1", 1);
        String leader = cluster.leader();
        for (String closing : List.of(leader, ThreeHosts.otherThan(leader))) {
            List<CompletableFuture<Payload>> accepted = new ArrayList<>();
            for (int i = 0; i < 1000; i++) {
                accepted.add(cluster.on(closing).propose(Payload.of(1)));
            }
            RaftGroup group = cluster.on(closing);
            cluster.stop(closing);
            for (CompletableFuture<Payload> proposal : accepted) {
                assertThat(proposal).isCompleted();
            }
            assertThatThrownBy(() -> get(group.propose(Payload.of(1))))
                    .hasCauseInstanceOf(NotDone.class);
            cluster.start(closing, new SumMachine());
        }
        assertThat(cluster.sumOn("n1")).isEqualTo(2001);
    }

    /** The leader's state machine has not yet applied the commands that another host forwarded. */
    @Test
    @Tag("slow")
    void leaderRespondsToOtherHostsBeforeItStops() throws Exception {
        cluster.startAll(
                () ->
                        new SumMachine() {
                            @Override
                            public Payload apply(Command command) {
                                hang.here();
                                return super.apply(command);
                            }
                        });
        String leader = cluster.leader();
        RaftGroup other = cluster.on(ThreeHosts.otherThan(leader));
        List<CompletableFuture<Payload>> forwarded = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            forwarded.add(other.propose(Payload.of(1)));
        }
        await().until(() -> cluster.on(leader).status().commit() > 20);
        cluster.on(leader).close();
        await().until(() -> !get(other.awaitLeader()).value().equals(leader));
        hang.end();
        for (CompletableFuture<Payload> proposal : forwarded) {
            assertThat(get(proposal).asLong()).isPositive();
        }
        cluster.stop(leader); // first, or another would transfer to it
    }

    /** The transfer's target is still catching up. */
    @Test
    @Tag("slow")
    void closeAwaitsAnInFlightTransferInsteadOfResigning() throws Exception {
        AtomicReference<NodeId> lagging = new AtomicReference<>();
        AtomicInteger heldBack = new AtomicInteger();
        AtomicInteger resigned = new AtomicInteger();
        cluster.through(
                        carrier ->
                                new PassingTransport(carrier) {
                                    @Override
                                    public boolean send(NodeId to, Envelope envelope) {
                                        if (envelope.message() instanceof Resignation) {
                                            resigned.incrementAndGet();
                                        }
                                        if (to.equals(lagging.get())
                                                && envelope.message() instanceof AppendEntries) {
                                            heldBack.incrementAndGet();
                                            return false;
                                        }
                                        return super.send(to, envelope);
                                    }
                                })
                .startAll(SumMachine::new);
        String leader = cluster.leader();
        NodeId next = NodeId.of(ThreeHosts.otherThan(leader));
        lagging.set(next);
        cluster.add(leader, 1);
        RaftGroup group = cluster.on(leader);
        CompletableFuture<NodeId> transferred = group.transferLeadership(next);
        group.close();
        int before = heldBack.get();
        await().until(() -> heldBack.get() > before + 2 || resigned.get() > 0);
        lagging.set(null);
        assertThat(get(transferred)).isEqualTo(next);
        Void unusedEnd = get(group.stopped());
        assertThat(resigned).hasValue(0);
        assertThat(cluster.on(next.value()).status().leader()).isEqualTo(next);
    }

    @Test
    @Tag("slow")
    void closingAHostMovesLeadershipOfAThousandGroups() throws Exception {
        for (String node : ThreeHosts.NODES) {
            RaftHost unusedHost = cluster.startHost(node);
        }
        for (String node : ThreeHosts.NODES) {
            for (int i = 0; i < 1000; i++) {
                RaftGroup unusedGroup = cluster.host(node).open("g" + i, new EchoMachine());
            }
        }
        int led = 0;
        for (RaftGroup group : cluster.host("n1").groups()) {
            led += get(group.awaitLeader()).value().equals("n1") ? 1 : 0;
        }
        assertThat(led).as("enough groups for a meaningful test").isGreaterThan(200);
        cluster.host("n1").close();
        for (RaftGroup group : cluster.host("n2").groups()) {
            assertThat(get(group.awaitLeader()).value()).as("%s", group.id()).isNotEqualTo("n1");
        }
    }

    /** It would wait for itself. */
    @Test
    void closeFromACallbackDoesNotWait() throws Exception {
        RaftHost host = cluster.startAlone("n1");
        RaftGroup group = host.open("sum", ALONE, new SumMachine());
        CompletableFuture<Void> closed =
                group.propose(Payload.of(1))
                        .thenAccept(
                                answer -> {
                                    try {
                                        host.close();
                                    } catch (IOException e) {
                                        throw new AssertionError(e);
                                    }
                                });
        get(closed);
        assertThatThrownBy(() -> get(group.propose(Payload.of(1))))
                .hasCauseInstanceOf(NotDone.class);
    }
}
