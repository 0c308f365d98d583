package dev.lockstep.raft.testkit.runtime.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StoreFullException;
import dev.lockstep.raft.spi.StoreReport;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A store on a volume of its own fills up, is corrupt, or has large commands. */
class StoreTroubleTest {
    private static final Duration OUTAGE = Duration.ofSeconds(20);
    private static final Set<String> EVERY_CALL =
            Set.of("open", "commit", "sync", "clear", "restore");

    private final RaftCluster cluster =
            RaftCluster.simulated(3, 1)
                    .options(RaftOptions.defaults().with().keptLogBytes(0).build());
    private final Map<String, Store> stores = new HashMap<>();
    private String leader;
    private String follower;

    private static class Store implements DurableStateMachine {
        final Map<Long, Note> notes = new HashMap<>();
        Set<String> refused = Set.of();
        int refusals;
        boolean isDamaged;
        String corruption;
        long commandBytes;
        long largestBatch;
        long committed;
        long count;

        private void check(String call) throws StoreFullException {
            if (refused.contains(call)) {
                refusals++;
                throw new StoreFullException("no space to " + call);
            }
        }

        @Override
        public List<Note> open() throws IOException {
            check("open");
            count = committed;
            return List.copyOf(notes.values());
        }

        @Override
        public boolean hasExistingData() {
            return false;
        }

        @Override
        public Payload apply(Command command) {
            return Payload.of(++count);
        }

        @Override
        public Payload query(Payload query) {
            if (query.size() > 0) {
                throw new IllegalArgumentException("a bad query");
            }
            if (isDamaged) {
                corruption = "a bad block";
                throw new UncheckedIOException(new IOException(corruption));
            }
            return Payload.of(count);
        }

        @Override
        public long pendingWriteBytes() {
            return (count - committed) * commandBytes;
        }

        @Override
        public StoreReport storeReport() {
            return new StoreReport(null, corruption);
        }

        @Override
        public void commit(List<Note> changed) throws IOException {
            check("commit");
            changed.forEach(note -> notes.put(note.key(), note));
            notes.values().removeIf(note -> note.value() == null);
            largestBatch = Math.max(largestBatch, count - committed);
            committed = count;
        }

        @Override
        public void sync() throws IOException {
            check("sync");
        }

        @Override
        public void clear() throws IOException {
            check("clear");
            notes.clear();
            count = 0;
            committed = 0;
            isDamaged = false;
            corruption = null;
        }

        @Override
        public SnapshotSource snapshot() {
            long captured = count;
            return out -> out.writeLong(captured);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            check("restore");
            count = in.readLong();
        }
    }

    @BeforeEach
    void start() {
        cluster.nodes().forEach(this::open);
        cluster.nodes().forEach(node -> group(node).awaitReady().join());
        leader = leader();
        follower = leader.equals("n1") ? "n2" : "n1";
        write(leader, 1);
        cluster.pass(Duration.ofSeconds(1));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void leaderWithAFullStoreHandsOverAndResumes() {
        Store full = stores.get(leader);
        full.refused = EVERY_CALL;
        var waiting = group(leader).propose(Payload.EMPTY);
        cluster.pass(OUTAGE);

        assertThat(waiting.isDone() && !waiting.isCompletedExceptionally()).isFalse();
        assertThat(leader()).isNotEqualTo(leader);
        assertThat(codes(leader)).containsExactly("DISK_FULL");
        assertThat(cluster.host(leader).health().isReady()).isFalse();
        assertThat(full.refusals).as("attempts").isBetween(2, (int) OUTAGE.toSeconds() + 1);
        write(leader(), 3);

        full.refused = Set.of();
        assertRecovered(5);
    }

    @Test
    void followersWithFullStoresKeepTheQuorum() {
        stores.forEach(
                (node, store) -> store.refused = node.equals(leader) ? Set.of() : EVERY_CALL);
        for (int i = 0; i < 5; i++) {
            write(leader, 1);
            cluster.pass(OUTAGE.dividedBy(5));
        }

        stores.values().forEach(store -> store.refused = Set.of());
        assertRecovered(6);
    }

    @Test
    void groupOfFullStoresRefusesWritesAndKeepsItsLeader() {
        stores.values().forEach(store -> store.refused = EVERY_CALL);
        var unusedWaiting = group(leader).propose(Payload.EMPTY);
        cluster.pass(OUTAGE);

        assertThat(leader()).isEqualTo(leader);
        assertThat(reasonOf(group(follower).propose(Payload.EMPTY)))
                .isEqualTo(NotDone.Reason.DISK_FULL);

        stores.values().forEach(store -> store.refused = Set.of());
        assertRecovered(2);
    }

    @Test
    void refusedSyncKeepsTheLogAndIsRepeatedInAnIdleGroup() {
        stores.get(follower).refused = Set.of("sync");
        assertThat(reasonOf(group(follower).snapshot())).isEqualTo(NotDone.Reason.SNAPSHOT_FAILED);
        cluster.pass(OUTAGE);
        assertThat(codes(follower)).contains("DISK_FULL");
        assertThat(group(follower).status().snapshot()).isZero();
        assertThat(read(follower)).isOne();

        stores.get(follower).refused = Set.of();
        assertRecovered(1);
        assertThat(group(follower).status().snapshot()).isPositive();
    }

    @ParameterizedTest
    @ValueSource(strings = {"open", "restore", "commit"})
    void returningReplicaWaitsForSpace(String call) {
        cluster.stop(follower);
        for (int i = 0; i < 3; i++) {
            write(leader, 10);
            stores.keySet().stream()
                    .filter(node -> !node.equals(follower))
                    .forEach(node -> group(node).snapshot().join());
            cluster.pass(OUTAGE);
        }
        stores.get(follower).refused = Set.of(call);
        cluster.start(follower);
        open(follower);
        cluster.pass(OUTAGE);
        assertThat(codes(follower)).containsExactly("DISK_FULL");

        stores.get(follower).refused = Set.of();
        assertRecovered(31);
    }

    @Test
    void resetReplicaWaitsForSpaceToClearItsStore() {
        stores.get(follower).refused = Set.of("clear");
        var unusedReset =
                cluster.host(follower).reset("g", () -> CompletableFuture.completedFuture(null));
        cluster.pass(OUTAGE);
        assertThat(codes(follower)).contains("DISK_FULL");

        stores.get(follower).refused = Set.of();
        assertRecovered(1);
    }

    @Test
    void replicaThatWaitsForSpaceClosesAndLosesNothing() {
        stores.get(follower).refused = EVERY_CALL;
        write(leader, 3);
        cluster.pass(Duration.ofSeconds(2));
        group(follower).close();
        group(follower).stopped().join();

        stores.get(follower).refused = Set.of();
        open(follower);
        assertRecovered(4);
    }

    @Test
    void batchEndsAtFourMebibytesOfPendingWrites() {
        stores.values().forEach(store -> store.commandBytes = 1 << 20);
        write(leader, 100);

        assertRecovered(101);
        assertThat(stores.values())
                .allSatisfy(store -> assertThat(store.largestBatch).isEqualTo(4));
    }

    @Test
    void storeIsSyncedBeforeACheckpoint(@TempDir Path directory) {
        List<String> calls = new ArrayList<>();
        class WithCheckpoints extends Store implements CheckpointStateMachine {
            @Override
            public void sync() {
                calls.add("sync");
            }

            @Override
            public Path checkpointDirectory() {
                return directory;
            }

            @Override
            public void checkpoint(Path target) throws IOException {
                calls.add("checkpoint");
                Files.createFile(Files.createDirectory(target).resolve("state"));
            }

            @Override
            public void restoreCheckpoint(Path source) {
                throw new UnsupportedOperationException();
            }
        }
        RaftGroup alone =
                cluster.host(leader)
                        .open("alone", List.of(NodeId.of(leader)), new WithCheckpoints());
        alone.propose(Payload.EMPTY).join();
        assertThatCode(() -> alone.backup().join().close()).doesNotThrowAnyException();

        assertThat(calls).startsWith("sync", "checkpoint");
    }

    @Test
    void leaderWithACorruptStoreHandsOverUntilItIsReset() {
        assertThat(reasonOf(group(leader).read(Payload.of("bad"))))
                .isEqualTo(NotDone.Reason.QUERY_FAILED);
        cluster.pass(OUTAGE);
        assertThat(leader()).as("after a bad query").isEqualTo(leader);

        stores.get(leader).isDamaged = true;
        assertThat(reasonOf(group(leader).read(Payload.EMPTY))).isEqualTo(NotDone.Reason.BEHIND);
        assertThat(reasonOf(group(leader).read(Payload.of("bad"))))
                .isEqualTo(NotDone.Reason.QUERY_FAILED);
        cluster.pass(OUTAGE);
        assertThat(leader()).isNotEqualTo(leader);
        assertThat(codes(leader)).containsExactly("STORE_CORRUPT");

        cluster.host(leader).reset("g", () -> CompletableFuture.completedFuture(null)).join();
        assertRecovered(1);
        group(leader()).transferLeadership(NodeId.of(leader)).join();
        cluster.pass(OUTAGE);
        assertThat(leader()).isEqualTo(leader);
    }

    @Test
    void groupOfCorruptStoresKeepsItsLeaderAndWrites() {
        for (String node : cluster.nodes()) {
            stores.get(node).corruption = "a bad block";
            assertThat(codes(node)).containsExactly("STORE_CORRUPT");
        }
        cluster.pass(OUTAGE);
        long term = group(leader).status().term();
        cluster.pass(OUTAGE);

        write(leader, 1);
        assertThat(group(leader).status().term()).isEqualTo(term);
    }

    private void assertRecovered(long count) {
        cluster.pass(OUTAGE);
        for (String node : cluster.nodes()) {
            assertThat(read(node)).as(node).isEqualTo(count);
            assertThat(codes(node)).as(node).isEmpty();
            assertThat(cluster.host(node).health().notReady()).as(node).isEmpty();
        }
    }

    private void open(String node) {
        cluster.host(node)
                .open(
                        "g",
                        cluster.nodes().stream().map(NodeId::of).toList(),
                        stores.computeIfAbsent(node, unused -> new Store()));
    }

    private void write(String node, int commands) {
        List<CompletableFuture<Payload>> results = new ArrayList<>();
        for (int i = 0; i < commands; i++) {
            results.add(group(node).propose(Payload.EMPTY));
        }
        results.forEach(cluster::join);
    }

    private long read(String node) {
        return group(node).read(Payload.EMPTY).join().asLong();
    }

    private NotDone.Reason reasonOf(CompletableFuture<?> call) {
        assertThatThrownBy(call::join).hasCauseInstanceOf(NotDone.class);
        return ((NotDone)
                        call.handle((result, e) -> e instanceof NotDone ? e : e.getCause()).join())
                .reason();
    }

    private List<String> codes(String node) {
        return cluster.host(node).findings().stream()
                .map(HostFinding::code)
                .filter(code -> code != null)
                .toList();
    }

    private String leader() {
        return cluster.nodes().stream()
                .filter(node -> group(node).status().role() == Role.LEADER)
                .findFirst()
                .orElseThrow();
    }

    private RaftGroup group(String node) {
        return cluster.host(node).group("g");
    }
}
