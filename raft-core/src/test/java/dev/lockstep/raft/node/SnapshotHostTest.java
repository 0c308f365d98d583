package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.MemorySnapshots;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.spi.SnapshotSection;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Snapshots on real threads: taken, restored and sent by the whole runtime.
 *
 * <p>Known Raft bugs that these tests guard against:
 *
 * <ul>
 *   <li>A snapshot skips a pending proposal.
 *   <li>A hung snapshot blocks other groups.
 *   <li>A snapshot is deleted while it is still needed (also {@code SnapshotTransferTest} and
 *       {@code CorruptionTest}).
 * </ul>
 */
@Timeout(120)
class SnapshotHostTest {
    private static final RaftOptions OPTIONS =
            RaftOptions.defaults()
                    .with()
                    .electionTimeout(Duration.ofSeconds(1))
                    .proposalTimeout(Duration.ofSeconds(20))
                    .keptLogBytes(0)
                    .snapshotChunkBytes(16)
                    .build();

    private final ConcurrentLinkedQueue<String> notifications = new ConcurrentLinkedQueue<>();
    private final ThreeHosts cluster = new ThreeHosts(OPTIONS).listenedToBy(this::listener);

    private RaftListener listener(String node) {
        return new RaftListener() {
            @Override
            public void snapshotFailed(GroupId group, LogPosition at, Throwable why) {
                notifications.add(node + " failed: " + why.getMessage());
            }

            @Override
            public void snapshotInstalled(GroupId group, LogPosition at) {
                notifications.add(node + " installed");
            }
        };
    }

    @AfterEach
    void stopAll() throws IOException {
        cluster.close();
    }

    @Test
    @Tag("slow")
    void replicaContinuesFromItsSnapshotAndTheTailOfItsLog() throws Exception {
        cluster.startAll(SumMachine::new);
        cluster.add("n1", 20);
        for (RaftGroup group : cluster.groups()) {
            assertThat(cluster.sumOn(group.status().node().value())).isEqualTo(20);
            assertThat(get(group.snapshot())).isGreaterThanOrEqualTo(20);
        }
        await().until(() -> cluster.disk("n1").keptEntries(ThreeHosts.GROUP) < 20);
        cluster.add("n1", 3);
        cluster.close();
        SumMachine again = new SumMachine();
        cluster.start("n1", again);
        cluster.start("n2", new SumMachine());
        cluster.start("n3", new SumMachine());
        assertThat(cluster.sumOn("n1")).isEqualTo(23);
        assertThat(again.applied).hasValue(3);
    }

    /** A response's callbacks run before the replica learns that the command is applied. */
    @Test
    void snapshotIncludesWritesAcknowledgedBeforeTheRequest() throws Exception {
        RaftGroup group =
                cluster.startAlone("n1").open("sum", List.of(NodeId.of("n1")), new SumMachine());
        for (int i = 0; i < 10; i++) {
            long[] acknowledged = new long[1];
            CompletableFuture<Long> snapshot =
                    group.proposeStamped(Payload.of(1))
                            .thenCompose(
                                    answer -> {
                                        acknowledged[0] = answer.index();
                                        return group.snapshot();
                                    });
            assertThat(get(snapshot)).isGreaterThanOrEqualTo(acknowledged[0]);
        }
    }

    @Test
    void replicaThatIsTooFarBehindIsCaughtUpBySnapshot() throws Exception {
        cluster.startAll(SumMachine::new);
        cluster.add("n1", 1);
        cluster.stop("n3");
        cluster.add("n1", 20);
        get(cluster.on("n1").snapshot());
        get(cluster.on("n2").snapshot());
        SumMachine late = new SumMachine();
        cluster.start("n3", late);
        assertThat(cluster.sumOn("n3")).isEqualTo(21);
        assertThat(late.applied.get()).isLessThan(20);
        await().until(() -> notifications.contains("n3 installed"));
        cluster.add("n3", 1);
        assertThat(cluster.sumOn("n3")).isEqualTo(22);
    }

    @Test
    @Tag("slow")
    void failureToCaptureASnapshotRaisesAnAlarmAndTheReplicaContinues() throws Exception {
        SumMachine stubborn =
                new SumMachine() {
                    @Override
                    public SnapshotSource snapshot() {
                        throw new IllegalStateException("not now");
                    }
                };
        cluster.start("n1", stubborn);
        cluster.start("n2", new SumMachine());
        cluster.start("n3", new SumMachine());
        cluster.add("n1", 2);
        cluster.sumOn("n1");
        assertThatThrownBy(() -> get(cluster.on("n1").snapshot()))
                .hasCauseInstanceOf(NotDone.class)
                .hasMessageContaining("not now");
        await().until(() -> notifications.contains("n1 failed: not now"));
        cluster.add("n1", 1);
        assertThat(cluster.sumOn("n1")).isEqualTo(3);
    }

    @Test
    void failedSnapshotWriteRaisesAnAlarmAndTheNextSnapshotSucceeds() throws Exception {
        cluster.startAll(SumMachine::new);
        cluster.add("n1", 2);
        cluster.sumOn("n1");
        cluster.disk("n1").snapshots.failNext = new IOException("no space");
        assertThatThrownBy(() -> get(cluster.on("n1").snapshot())).hasMessageContaining("no space");
        await().until(() -> notifications.contains("n1 failed: no space"));
        assertThat(get(cluster.on("n1").snapshot())).isPositive();
    }

    @Test
    void failedRestoreHaltsTheReplicaWithANamedFault() throws Exception {
        cluster.startAll(SumMachine::new);
        cluster.add("n1", 2);
        cluster.sumOn("n1");
        get(cluster.on("n1").snapshot());
        cluster.stop("n1");
        cluster.start(
                "n1",
                new SumMachine() {
                    @Override
                    public void restore(DataInputStream in) {
                        throw new IllegalStateException("what is this");
                    }
                });
        await().until(() -> cluster.on("n1").status().fault() != null);
        Fault fault = cluster.on("n1").status().fault();
        assertThat(fault.code()).isEqualTo(Fault.Code.STATE_MACHINE_FAILED);
        assertThat(fault.message()).contains("could not restore", "what is this");
        assertThat(cluster.sumOn("n2")).isEqualTo(2);
    }

    /** Two snapshots exist if a host stops while a peer fetches the older one. */
    @Test
    void olderSnapshotStaysUntilTheStateIsRestoredFromTheNewer() throws Exception {
        cluster.startAll(SumMachine::new);
        cluster.add("n1", 5);
        assertThat(cluster.sumOn("n1")).isEqualTo(5);
        get(cluster.on("n1").snapshot());
        cluster.stop("n1");
        MemorySnapshots snapshots = cluster.disk("n1").snapshots;
        SnapshotMeta newer = snapshots.newest(ThreeHosts.GROUP);
        LogPosition before = new LogPosition(newer.position().term(), newer.position().index() - 1);
        SnapshotId older =
                snapshots.write(
                        ThreeHosts.GROUP,
                        new SnapshotMeta(before, 0, newer.membership(), 0),
                        out -> out.section(SnapshotSection.APPLICATION).write(7));
        AtomicBoolean fails = new AtomicBoolean(true);
        Supplier<SumMachine> machine =
                () ->
                        new SumMachine() {
                            @Override
                            public void restore(DataInputStream in) throws IOException {
                                assertThat(snapshots.list(ThreeHosts.GROUP)).contains(older);
                                if (fails.get()) {
                                    throw new IllegalStateException("not yet");
                                }
                                super.restore(in);
                            }
                        };
        cluster.start("n1", machine.get());
        await().until(() -> cluster.on("n1").status().fault() != null);
        cluster.stop("n1");
        assertThat(snapshots.list(ThreeHosts.GROUP)).hasSize(2);
        fails.set(false);
        cluster.start("n1", machine.get());
        assertThat(cluster.sumOn("n1")).isEqualTo(5);
        await().until(() -> snapshots.list(ThreeHosts.GROUP).size() == 1);
        assertThat(snapshots.newest(ThreeHosts.GROUP)).isEqualTo(newer);
    }

    @Test
    void snapshotRequestBeforeTheFirstCommandSucceeds() throws Exception {
        cluster.startAll(SumMachine::new);
        CompletableFuture<Long> first = cluster.on("n1").snapshot();
        assertThat(get(first)).isGreaterThanOrEqualTo(0);
    }

    /** A second snapshot arrives before the state has been restored from the first. */
    @Test
    @Tag("slow")
    void snapshotIsNotDeletedBeforeTheStateIsRestoredFromIt() throws Exception {
        cluster.startAll(SumMachine::new);
        cluster.add("n1", 5);
        assertThat(cluster.sumOn("n3")).isEqualTo(5);
        get(cluster.on("n3").snapshot());
        cluster.stop("n3");
        cluster.add("n1", 20);
        for (String node : List.of("n1", "n2")) {
            assertThat(cluster.sumOn(node)).isEqualTo(25);
            get(cluster.on(node).snapshot());
        }
        long snapshot = cluster.on("n1").status().commit();
        CountDownLatch free = new CountDownLatch(1);
        cluster.start(
                "n3",
                new SumMachine() {
                    @Override
                    public void restore(DataInputStream in) throws IOException {
                        awaitQuietly(free);
                        super.restore(in);
                    }
                });
        try {
            RaftGroup late = cluster.on("n3");
            await().atMost(Duration.ofSeconds(60)).until(() -> late.status().commit() >= snapshot);
            // This write gives a premature deletion time to run.
            cluster.add("n1", 1);
            await().until(() -> cluster.disk("n3").keptEntries(ThreeHosts.GROUP) > 0);
            assertThat(cluster.disk("n3").snapshots.list(ThreeHosts.GROUP)).hasSize(2);
        } finally {
            free.countDown();
        }
        assertThat(cluster.sumOn("n3")).isEqualTo(26);
        assertThat(cluster.on("n3").status().fault()).isNull();
        await().until(() -> cluster.disk("n3").snapshots.list(ThreeHosts.GROUP).size() == 1);
    }

    /**
     * Neither another group's snapshot on the other snapshot loop is blocked, nor the fetch of a
     * group whose own snapshots use the hung loop.
     */
    @Test
    @Tag("slow")
    void snapshotThatHangsBlocksNoOtherGroup() throws Exception {
        cluster.startAll(SumMachine::new);
        cluster.add("n1", 1);
        cluster.stop("n3");
        cluster.add("n1", 20);
        for (String node : List.of("n1", "n2")) {
            assertThat(cluster.sumOn(node)).isEqualTo(21);
            get(cluster.on(node).snapshot());
        }
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch free = new CountDownLatch(1);
        SumMachine slow =
                new SumMachine() {
                    @Override
                    public SnapshotSource snapshot() {
                        return out -> {
                            begun.countDown();
                            awaitQuietly(free);
                            out.writeLong(sum);
                        };
                    }
                };
        RaftHost host = cluster.startHost("n3");
        RaftGroup hangs = host.open("slow", List.of(NodeId.of("n3")), slow);
        RaftGroup quick = host.open("quick", List.of(NodeId.of("n3")), new SumMachine());
        CompletableFuture<Long> hanging;
        try {
            Payload unusedResponse = get(hangs.propose(Payload.of(1)));
            hanging = hangs.snapshot();
            assertThat(begun.await(30, TimeUnit.SECONDS)).isTrue();
            cluster.open("n3", new SumMachine());
            await().atMost(Duration.ofSeconds(30))
                    .until(() -> notifications.contains("n3 installed"));
            unusedResponse = get(quick.propose(Payload.of(1)));
            assertThat(get(quick.snapshot())).isPositive();
            assertThat(hanging).isNotDone();
        } finally {
            free.countDown();
        }
        assertThat(get(hanging)).isPositive();
    }

    @Test
    @Tag("slow")
    void snapshotThatHangsDoesNotBlockADownload() throws Exception {
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch free = new CountDownLatch(1);
        AtomicBoolean isFirst = new AtomicBoolean(true);
        cluster.startAll(
                () ->
                        new SumMachine() {
                            @Override
                            public SnapshotSource snapshot() {
                                SnapshotSource state = super.snapshot();
                                return out -> {
                                    if (isFirst.getAndSet(false)) {
                                        begun.countDown();
                                        awaitQuietly(free);
                                    }
                                    state.writeTo(out);
                                };
                            }
                        });
        String old = cluster.leader();
        String other = ThreeHosts.otherThan(old);
        cluster.add(old, 1);
        try {
            CompletableFuture<Long> unusedHanging = cluster.on(old).snapshot();
            assertThat(begun.await(30, TimeUnit.SECONDS)).isTrue();
            cluster.cut(old);
            await().until(
                            () -> {
                                NodeId next = cluster.on(other).status().leader();
                                return next != null && !next.value().equals(old);
                            });
            cluster.add(other, 20);
            for (String node : ThreeHosts.NODES) {
                if (!node.equals(old)) {
                    assertThat(cluster.sumOn(node)).isEqualTo(21);
                    get(cluster.on(node).snapshot());
                }
            }
            cluster.join(old);
            await().atMost(Duration.ofSeconds(30))
                    .until(() -> notifications.contains(old + " installed"));
        } finally {
            free.countDown();
        }
        assertThat(cluster.sumOn(old)).isEqualTo(21);
    }

    /** Between its verification and the next restart, only a fetching peer reads a snapshot. */
    @Test
    @Tag("slow")
    void leaderTakesANewSnapshotIfAllAreCorrupt() throws Exception {
        cluster.startAll(SumMachine::new);
        cluster.add("n1", 1);
        cluster.stop("n3");
        cluster.add("n1", 20);
        for (String node : List.of("n1", "n2")) {
            assertThat(cluster.sumOn(node)).isEqualTo(21);
            get(cluster.on(node).snapshot());
            cluster.disk(node).snapshots.corrupt(ThreeHosts.GROUP);
        }
        cluster.add("n1", 1);
        cluster.start("n3", new SumMachine());
        assertThat(cluster.sumOn("n3")).isEqualTo(22);
        await().until(() -> notifications.contains("n3 installed")); // reported after the restore
    }

    /** The corrupt part is read only during the restore, when the replica is already open. */
    @Test
    void replicaWithACorruptSnapshotHaltsAndFetchesAnotherWhenReopened() throws Exception {
        cluster.startAll(SumMachine::new);
        cluster.add("n1", 20);
        for (String node : List.of("n1", "n2", "n3")) {
            assertThat(cluster.sumOn(node)).isEqualTo(20);
            get(cluster.on(node).snapshot());
        }
        cluster.disk("n3").snapshots.corrupt(ThreeHosts.GROUP);
        openAgain("n3");
        RaftGroup stopped = cluster.on("n3");
        await().atMost(Duration.ofSeconds(30)).until(() -> stopped.status().fault() != null);
        assertThat(stopped.status().fault().code()).isEqualTo(Fault.Code.SNAPSHOT_CORRUPT);
        openAgain("n3");
        cluster.add("n1", 1);
        assertThat(cluster.sumOn("n3")).isEqualTo(21);
    }

    private void openAgain(String node) throws Exception {
        cluster.on(node).close();
        Void unusedEnd = get(cluster.on(node).stopped());
        cluster.open(node, new SumMachine());
    }

    /** Both downloads use one thread, and verification may be throttled. */
    @Test
    @Tag("slow")
    void verifyingALargeSnapshotDoesNotBlockAnotherGroupsFetch() throws Exception {
        cluster.startAll(SumMachine::new);
        Map<String, RaftGroup> others = new TreeMap<>();
        for (String node : List.of("n1", "n2", "n3")) {
            others.put(node, cluster.host(node).open("other", new SumMachine()));
        }
        cluster.add("n1", 1);
        Payload unusedResponse = get(others.get("n1").propose(Payload.of(1)));
        cluster.stop("n3");
        cluster.add("n1", 20);
        for (int i = 0; i < 20; i++) {
            unusedResponse = get(others.get("n1").propose(Payload.of(1)));
        }
        for (String node : List.of("n1", "n2")) {
            get(cluster.on(node).snapshot());
            get(others.get(node).snapshot());
        }
        MemorySnapshots snapshots = cluster.disk("n3").snapshots;
        snapshots.endless = ThreeHosts.GROUP;
        RaftHost host = cluster.startHost("n3");
        cluster.open("n3", new SumMachine());
        await().atMost(Duration.ofSeconds(30)).until(() -> snapshots.pieces.get() > 2);
        RaftGroup other = host.open("other", new SumMachine());
        await().atMost(Duration.ofSeconds(30)).until(() -> notifications.contains("n3 installed"));
        assertThat(get(other.read(Payload.EMPTY, ReadLevel.LINEARIZABLE)).asLong()).isEqualTo(21);
        assertThat(snapshots.list(ThreeHosts.GROUP)).isEmpty();
        snapshots.endless = null;
        assertThat(cluster.sumOn("n3")).isEqualTo(21);
    }

    /** This happens when a host is closed while thousands of groups wait to be opened. */
    @Test
    void groupThatIsClosedBeforeItIsOpenRestoresNothing() throws Exception {
        List<NodeId> alone = List.of(NodeId.of("n1"));
        RaftGroup before = cluster.startAlone("n1").open("late", alone, new SumMachine());
        Payload unusedResponse = get(before.propose(Payload.of(1)));
        assertThat(get(before.snapshot())).isPositive();
        cluster.stop("n1");
        CountDownLatch mayOpen = new CountDownLatch(1);
        cluster.disk("n1").mayOpen = mayOpen;
        RaftHost host = cluster.startAlone("n1");
        AtomicBoolean restored = new AtomicBoolean();
        RaftGroup late =
                host.open(
                        "late",
                        alone,
                        new SumMachine() {
                            @Override
                            public void restore(DataInputStream in) {
                                restored.set(true);
                            }
                        });
        late.close();
        await().until(() -> host.group("late") == null);
        mayOpen.countDown();
        RaftGroup next = host.open("next", alone, new SumMachine());
        unusedResponse = get(next.propose(Payload.of(1))); // by the same threads
        assertThat(restored).isFalse();
    }

    @Test
    @Tag("slow")
    void closedGroupKeepsNoPartialDownload() throws Exception {
        cluster.startAll(SumMachine::new);
        cluster.add("n1", 1);
        cluster.stop("n3");
        cluster.add("n1", 20);
        get(cluster.on("n1").snapshot());
        get(cluster.on("n2").snapshot());
        MemorySnapshots snapshots = cluster.disk("n3").snapshots;
        snapshots.endless = ThreeHosts.GROUP;
        RaftHost unusedHost = cluster.startHost("n3");
        cluster.open("n3", new SumMachine());
        await().atMost(Duration.ofSeconds(30)).until(() -> snapshots.pieces.get() > 2);
        assertThat(snapshots.isFetched(ThreeHosts.GROUP)).isTrue();
        cluster.on("n3").close();
        await().until(() -> !snapshots.isFetched(ThreeHosts.GROUP));
    }

    private static void awaitQuietly(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Applies nothing while it is held. */
    private static final class Held extends SumMachine {
        volatile CountDownLatch free = new CountDownLatch(0);

        @Override
        public Payload apply(Command command) {
            awaitQuietly(free);
            return super.apply(command);
        }
    }

    /**
     * A leader's state machine hangs in one command while later ones are committed. The leader is
     * then deposed, the entries that it needs are compacted, and it installs a snapshot.
     */
    @Test
    @Tag("slow")
    void snapshotThatCoversPendingProposalsEndsThemAndSessionCommandsGetTheirResponse()
            throws Exception {
        Map<String, Held> machines = new TreeMap<>();
        cluster.options(OPTIONS.with().maxApplyingBytes(1).build());
        for (String node : ThreeHosts.NODES) {
            machines.put(node, new Held());
            cluster.start(node, machines.get(node));
        }
        String old = cluster.leader();
        cluster.add(old, 1);
        RaftGroup deposed = cluster.on(old);
        RaftSession session = get(deposed.openSession());
        CountDownLatch free = new CountDownLatch(1);
        machines.get(old).free = free;
        long before = deposed.status().lastIndex();
        CompletableFuture<Payload> hangs = deposed.propose(Payload.of(1));
        CompletableFuture<Payload> passed = deposed.propose(Payload.of(1));
        CompletableFuture<Payload> inSession = session.propose(Payload.of(1));
        await().until(() -> deposed.status().commit() >= before + 3);
        cluster.cut(old);
        String other = ThreeHosts.otherThan(old);
        await().until(
                        () -> {
                            NodeId next = cluster.on(other).status().leader();
                            return next != null && !next.value().equals(old);
                        });
        cluster.add(other, 5);
        for (String node : ThreeHosts.NODES) {
            if (!node.equals(old)) {
                assertThat(cluster.sumOn(node)).isEqualTo(9);
                get(cluster.on(node).snapshot());
            }
        }
        cluster.join(old);
        try {
            assertThatThrownBy(() -> get(passed))
                    .hasCauseInstanceOf(OutcomeUnknown.class)
                    .hasMessageContaining("installed a snapshot that covers");
            assertThat(hangs).isNotDone();
        } finally {
            free.countDown();
        }
        assertThat(get(hangs).asLong()).isEqualTo(2);
        assertThat(get(inSession).asLong()).isEqualTo(4);
        assertThat(cluster.sumOn(old)).isEqualTo(9);
    }
}
