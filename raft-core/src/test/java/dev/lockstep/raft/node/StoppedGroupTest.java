package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The point at which a group has stopped and the application may reuse its resources. */
@Timeout(120)
class StoppedGroupTest {
    private static final List<NodeId> ALONE = List.of(NodeId.of("n1"));

    private final ThreeHosts cluster = new ThreeHosts(RaftOptions.defaults());
    private final Hang hang = new Hang();
    private RaftHost host;

    @BeforeEach
    void start() throws IOException {
        host = cluster.startAlone("n1");
    }

    @AfterEach
    void stopAll() throws IOException {
        hang.end();
        cluster.close();
    }

    /** Returns a closed group whose state machine hangs in apply. */
    private RaftGroup closedWhileItApplies() throws Exception {
        SumMachine slow =
                new SumMachine() {
                    @Override
                    public Payload apply(Command command) {
                        hang.here();
                        return super.apply(command);
                    }
                };
        RaftGroup group = host.open("sum", ALONE, slow);
        CompletableFuture<Payload> unusedResponse = group.propose(Payload.of(1));
        hang.awaitBegun();
        cluster.shortenProposalTimeout("n1"); // the hung call is abandoned after it
        group.close();
        assertThatThrownBy(() -> host.open("sum", ALONE, new SumMachine()))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("RaftGroup.stopped");
        await().atMost(Duration.ofSeconds(30)).until(() -> host.group("sum") == null);
        return group;
    }

    @Test
    @Tag("slow")
    void groupCanBeReopenedOnceItHasStopped() throws Exception {
        for (int i = 1; i <= 50; i++) {
            RaftGroup group = host.open("sum", ALONE, new SumMachine());
            CompletableFuture<Void> stopped = group.stopped();
            assertThat(get(group.propose(Payload.of(1))).asLong()).isEqualTo(i);
            assertThat(stopped).isNotDone();
            group.close();
            Void unusedEnd = get(stopped);
        }
    }

    @Test
    @Tag("slow")
    void stateMachineIsNotCalledAfterTheGroupHasStopped() throws Exception {
        CompletableFuture<Void> stopped = closedWhileItApplies().stopped();
        assertThat(stopped).isNotDone();
        hang.end();
        Void unusedEnd = get(stopped);
    }

    /** The third group's snapshots are written by the same thread as the first one's. */
    @Test
    void stopWaitsOnlyForTheGroupsOwnSnapshotWrite() throws Exception {
        SumMachine slow =
                new SumMachine() {
                    @Override
                    public SnapshotSource snapshot() {
                        return out -> hang.here();
                    }
                };
        RaftGroup first = host.open("slow", ALONE, slow);
        RaftGroup second = host.open("second", ALONE, new SumMachine());
        RaftGroup third = host.open("third", ALONE, new SumMachine());
        Payload unusedResponse = get(first.propose(Payload.of(1)));
        CompletableFuture<Long> unusedSnapshot = first.snapshot();
        hang.awaitBegun();
        cluster.shortenProposalTimeout("n1"); // the hung write is abandoned after it
        first.close();
        for (RaftGroup other : List.of(second, third)) {
            other.close();
            Void unusedEnd = get(other.stopped());
        }
        await().atMost(Duration.ofSeconds(30)).until(() -> host.group("slow") == null);
        assertThat(first.stopped()).isNotDone();
        hang.end();
        Void unusedEnd = get(first.stopped());
    }

    /**
     * The reopened replica has started without that snapshot.
     *
     * @param before the number of earlier snapshots
     */
    @ParameterizedTest
    @Tag("slow")
    @ValueSource(ints = {0, 1})
    void snapshotThatFinishesAfterItsGroupIsReopenedIsDiscarded(int before) throws Exception {
        SumMachine slow =
                new SumMachine() {
                    int taken;

                    @Override
                    public SnapshotSource snapshot() {
                        SnapshotSource state = super.snapshot();
                        return taken++ < before
                                ? state
                                : out -> {
                                    hang.here();
                                    state.writeTo(out);
                                };
                    }
                };
        RaftGroup first = host.open("sum", ALONE, slow);
        for (int i = 0; i < before; i++) {
            Payload unusedResponse = get(first.propose(Payload.of(1)));
            assertThat(get(first.snapshot())).isPositive();
        }
        Payload unusedResponse = get(first.propose(Payload.of(1)));
        CompletableFuture<Long> unusedSnapshot = first.snapshot();
        hang.awaitBegun();
        cluster.shortenProposalTimeout("n1");
        first.close();
        await().atMost(Duration.ofSeconds(30)).until(() -> host.group("sum") == null);
        cluster.restoreProposalTimeout("n1");
        RaftGroup again = host.open("sum", ALONE, new SumMachine());
        assertThat(get(again.propose(Payload.of(1))).asLong()).isEqualTo(before + 2);
        hang.end();
        Void unusedEnd = get(first.stopped());
        for (int i = 0; i < 2; i++) {
            assertThat(get(again.propose(Payload.of(1))).asLong()).isEqualTo(before + 3 + i);
            assertThat(get(again.snapshot())).isPositive();
        }
        long newest = get(again.snapshot());
        await().untilAsserted(
                        () ->
                                assertThat(cluster.disk("n1").snapshots.list(again.id()))
                                        .extracting(id -> id.position().index())
                                        .containsExactly(newest));
    }

    @Test
    void groupThatFailedToOpenStopsOnClose() throws Exception {
        cluster.disk("n1").failOpening = new IOException("no");
        RaftGroup broken = host.open("sum", ALONE, new SumMachine());
        await().atMost(Duration.ofSeconds(30)).until(() -> broken.status().fault() != null);
        CompletableFuture<Void> stopped = broken.stopped();
        assertThat(stopped).isNotDone();
        broken.close();
        Void unusedEnd = get(stopped);
        cluster.disk("n1").failOpening = null;
        RaftGroup reopened = host.open("sum", ALONE, new SumMachine());
        assertThat(get(reopened.propose(Payload.of(1))).asLong()).isEqualTo(1);
    }

    @Test
    void closingTheHostStopsItsGroups() throws Exception {
        RaftGroup group = host.open("sum", ALONE, new SumMachine());
        CompletableFuture<Void> stopped = group.stopped();
        Payload unusedResponse = get(group.propose(Payload.of(1)));
        host.close();
        assertThat(stopped).isCompleted();
        assertThat(group.stopped()).isCompleted();
    }

    @Test
    @Tag("slow")
    void stateMachineThatOutlivesItsHostIsReported() throws Exception {
        CompletableFuture<Void> stopped = closedWhileItApplies().stopped();
        assertThatThrownBy(() -> host.close(Duration.ofSeconds(2))).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> get(stopped)).hasCauseInstanceOf(OutcomeUnknown.class);
    }

    @Test
    @Tag("slow")
    void stateMachineThatOutlivesAZeroCloseTimeoutIsReported() throws Exception {
        CompletableFuture<Void> stopped = closedWhileItApplies().stopped();
        assertThatThrownBy(() -> host.close(Duration.ZERO)).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> get(stopped)).hasCauseInstanceOf(OutcomeUnknown.class);
    }
}
