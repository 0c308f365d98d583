package dev.lockstep.raft.testkit.runtime.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.files.ProgressRecord;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.testkit.cluster.SimulatedWorld;
import dev.lockstep.raft.testkit.machines.SlotStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Transfers a durable state from n1 to n3, as a checkpoint or packed. */
@Tag("simulation")
class FileTransferTest {
    private static final List<NodeId> NODES =
            List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("n3"));
    private static final int SENDER = 0;
    private static final int RECEIVER = 2;
    private static final int LARGE = 1 << 20;
    private static final int SMALL = 70_000;
    private static final int CHUNK = 50_000;

    @TempDir Path directory;
    private final SimulatedWorld world = new SimulatedWorld(NODES, 1);
    private final RaftHost[] hosts = new RaftHost[3];
    private final RaftGroup[] groups = new RaftGroup[3];
    private final SlotStore[] stores = new SlotStore[3];
    private RaftOptions options;
    private long sentBytes;
    private SnapshotChunk lastChunk;
    private long commands;

    @AfterEach
    void close() {
        world.close(false);
    }

    private void begin(boolean sendsFiles, boolean receivesFiles, int fileBytes, int chunkBytes)
            throws IOException {
        options =
                RaftOptions.defaults()
                        .with()
                        .keptLogBytes(0)
                        .snapshotChunkBytes(chunkBytes)
                        .build();
        world.network()
                .watch(
                        envelope -> {
                            if (envelope.message() instanceof SnapshotChunk chunk) {
                                sentBytes += chunk.bytes().size();
                                lastChunk = chunk;
                            }
                        });
        for (int i = 0; i < 3; i++) {
            Path root = directory.resolve("store" + i);
            stores[i] =
                    (i == RECEIVER ? receivesFiles : sendsFiles)
                            ? new SlotStore.WithCheckpoints(root, fileBytes)
                            : new SlotStore(root, fileBytes);
            start(i);
        }
        world.pass(Duration.ofSeconds(5));
        lead(SENDER);
        write(SlotStore.SLOTS);
        world.pass(Duration.ofSeconds(1));
    }

    private void lead(int node) {
        for (int i = 0; i < 3; i++) {
            if (groups[i].status().role() == Role.LEADER) {
                if (i != node) {
                    world.join(groups[i].transferLeadership(NODES.get(node)));
                }
                return;
            }
        }
        throw new AssertionError("no leader");
    }

    private void start(int node) throws IOException {
        hosts[node] = world.start(NODES.get(node), NODES, options, new RaftListener() {});
        groups[node] = world.open(hosts[node], "g", NODES, stores[node]);
    }

    private void kill(int node) {
        world.kill(NODES.get(node), hosts[node]);
    }

    private void write(int count) {
        for (int i = 0; i < count; i++) {
            world.join(groups[SENDER].propose(Payload.of(commands++)));
        }
    }

    private void miss(int count) throws IOException {
        kill(RECEIVER);
        world.pass(Duration.ofSeconds(3));
        write(count);
        world.pass(Duration.ofSeconds(1));
        world.join(groups[SENDER].snapshot());
        world.join(groups[1].snapshot());
        start(RECEIVER);
    }

    private void await(BooleanSupplier condition) {
        assertThat(world.waitUntil(condition, Duration.ofSeconds(60)))
                .as(world::diagnostics)
                .isTrue();
    }

    private void assertCatchesUp() {
        await(() -> groups[RECEIVER].status().applied() >= groups[1].status().applied());
        assertThat(stores[RECEIVER].query(Payload.EMPTY)).isEqualTo(stores[1].query(Payload.EMPTY));
    }

    private List<Path> checkpoints(int node) throws IOException {
        return Directories.list(stores[node].root.resolve("checkpoints"));
    }

    private void downloadMost(boolean files) throws IOException {
        begin(files, files, LARGE, CHUNK);
        world.network().setBandwidth(LARGE / 2);
        miss(SlotStore.SLOTS);
        await(() -> sentBytes > 0.85 * SlotStore.SLOTS * LARGE);
    }

    enum Restart {
        RECEIVER,
        RECEIVER_UNDER_NEW_LEADER,
        SENDER
    }

    @ParameterizedTest
    @CsvSource({
        "false,RECEIVER",
        "true,RECEIVER",
        "false,RECEIVER_UNDER_NEW_LEADER",
        "false,SENDER",
        "true,SENDER"
    })
    @Tag("slow")
    void downloadResumesAfterRestart(boolean files, Restart restart) throws IOException {
        downloadMost(files);
        write(1);
        world.join(groups[SENDER].snapshot()); // the copy is no longer the newest snapshot
        int node = restart == Restart.SENDER ? SENDER : RECEIVER;
        kill(node);
        long sentBeforeKill = sentBytes;
        SnapshotId id = lastChunk.id();
        if (restart == Restart.RECEIVER_UNDER_NEW_LEADER) {
            lead(1);
        }
        world.pass(Duration.ofSeconds(4));
        start(node);
        assertCatchesUp();
        // A sender loses the chunks in flight, of which this link has four. A receiver loses the
        // bytes after its last progress record. One more chunk covers the probes.
        long lostBytes =
                node == SENDER
                        ? 4 * CHUNK
                        : sentBeforeKill - lastRecordedOffset(id, sentBeforeKill);
        assertThat(sentBytes).isLessThan(id.bytes() + lostBytes + CHUNK);
        assertThat(stores[SENDER].copies + stores[1].copies).isEqualTo(1);
    }

    /** Returns where a receiver resumes: at the end of its last complete progress interval. */
    private static long lastRecordedOffset(SnapshotId id, long receivedBytes) {
        for (long offset = receivedBytes; offset > 0; offset--) {
            if (ProgressRecord.isDue(id, offset - 1, offset)) {
                return offset;
            }
        }
        throw new AssertionError("the state is too small to test resuming: " + id);
    }

    @Test
    @Tag("slow")
    void anotherSenderReplacesOneThatStaysDownAndSkipsCompleteFiles() throws IOException {
        downloadMost(true);
        kill(SENDER);
        assertCatchesUp();
        assertThat(sentBytes).isLessThan((SlotStore.SLOTS + 2L) * LARGE);
    }

    @ParameterizedTest
    @ValueSource(ints = {7, 1000})
    void onlyFilesWithOtherContentsAreSent(int chunkBytes) throws IOException {
        int fileBytes = 150 * chunkBytes;
        begin(true, true, fileBytes, chunkBytes);
        miss(2);
        assertCatchesUp();
        assertThat(sentBytes).isBetween(2L * fileBytes, 4L * fileBytes);
        assertThat(((SlotStore.WithCheckpoints) stores[RECEIVER]).unpacked).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void checkpointsAndPackedSnapshotsAreInterchangeable(boolean sendsFiles) throws IOException {
        begin(sendsFiles, !sendsFiles, SMALL, 10_000);
        miss(2);
        assertCatchesUp();
        assertThat(sentBytes).isGreaterThan((long) SlotStore.SLOTS * SMALL);
    }

    private void stopBeforeRestore() throws IOException {
        begin(true, true, SMALL, 10_000);
        stores[RECEIVER].failsToRestore = true;
        miss(2);
        await(() -> groups[RECEIVER].status().fault() != null);
        world.pass(Duration.ofMinutes(3));
        kill(RECEIVER);
        stores[RECEIVER].failsToRestore = false;
        sentBytes = 0;
    }

    private void corrupt(int node) throws IOException {
        Files.write(checkpoints(node).get(0).resolve("files/data/slot0"), new byte[SMALL]);
    }

    @Test
    @Tag("slow")
    void downloadedCheckpointIsRestoredAtTheNextOpen() throws IOException {
        stopBeforeRestore();
        start(RECEIVER);
        assertCatchesUp();
        assertThat(sentBytes).isZero();
    }

    @Test
    @Tag("slow")
    void corruptCheckpointIsFetchedAgainInsteadOfRestored() throws IOException {
        stopBeforeRestore();
        corrupt(RECEIVER);
        start(RECEIVER);
        await(() -> groups[RECEIVER].status().fault() != null);
        assertThat(groups[RECEIVER].status().fault().code()).isEqualTo(Fault.Code.SNAPSHOT_CORRUPT);
        kill(RECEIVER);
        start(RECEIVER);
        assertCatchesUp();
    }

    @Test
    @Tag("slow")
    void storeIsSyncedBeforeASnapshotReliesOnIt() throws IOException {
        begin(true, true, SMALL, 10_000);
        world.join(groups[SENDER].backup()).close();
        assertThat(stores[SENDER].isSynced).as("after a checkpoint").isTrue();

        world.pass(Duration.ofSeconds(20));
        int syncs = stores[SENDER].syncs;
        write(1);
        world.join(groups[SENDER].snapshot());
        world.pass(Duration.ofSeconds(1));
        assertThat(checkpoints(SENDER)).isEmpty();
        assertThat(stores[SENDER].syncs)
                .as("for the snapshot and the deletion")
                .isEqualTo(syncs + 2);

        miss(2);
        assertCatchesUp();
        assertThat(stores[RECEIVER].isSynced).isFalse();
        world.pass(Duration.ofMinutes(3));
        assertThat(stores[RECEIVER].isSynced).as("after its download expired").isTrue();
    }

    @Test
    @Tag("slow")
    void backupOfChangedFileFails() throws IOException {
        begin(true, true, SMALL, 10_000);
        try (Backup backup = world.join(groups[SENDER].backup())) {
            corrupt(SENDER);
            assertThatThrownBy(backup.stream()::readAllBytes)
                    .hasMessageContaining("slot0: it has changed");
        }
    }

    @Test
    @Tag("slow")
    void unusedCheckpointsExpireOnceNoBackupReadsThem() throws IOException {
        begin(true, true, SMALL, 10_000);
        miss(2);
        assertCatchesUp();
        try (Backup backup = world.join(groups[SENDER].backup())) {
            world.pass(Duration.ofMinutes(3));
            assertThat(checkpoints(RECEIVER)).isEmpty();
            assertThat(backup.stream().readAllBytes()).hasSize((int) backup.info().bytes());
        }
        assertThat(checkpoints(SENDER)).isEmpty();
        world.join(groups[SENDER].backup()).close();
        assertThat(checkpoints(SENDER)).hasSize(1);
        kill(RECEIVER);
        start(RECEIVER);
        assertCatchesUp();
    }

    @Test
    @Tag("slow")
    void receiverSurvivesKillsThroughoutTheTransferAndLeavesNothing() throws IOException {
        begin(true, true, SMALL, 30_000);
        for (int micros = 0; micros < 12_000; micros += 1000) {
            sentBytes = 0;
            miss(2);
            await(() -> sentBytes > 0);
            world.pass(Duration.ofNanos(1000L * micros));
            kill(RECEIVER);
            Files.createDirectories(stores[RECEIVER].root.resolve("checkpoints/captured-1/files"));
            start(RECEIVER);
            assertCatchesUp();
            world.pass(Duration.ofSeconds(1)); // or the leader retains its log for the next round
        }
        world.pass(Duration.ofMinutes(3));
        assertThat(checkpoints(RECEIVER)).isEmpty();
    }
}
