package dev.lockstep.raft.testkit.contract;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.spi.SnapshotStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** The fixture of the storage tests: an open store with an empty replica of {@link #GROUP}. */
abstract class StorageCases {
    static final GroupId GROUP = GroupId.of("orders");
    static final GroupId OTHER = GroupId.of("accounts");
    static final HardState VOTED = new HardState(5, Samples.replica(Samples.N2), 700_000_000);

    final StorageContract contract;
    private @Nullable Path directory;
    private @Nullable LogStore store;

    StorageCases(StorageContract contract) {
        this.contract = contract;
    }

    @BeforeEach
    final void create(@TempDir Path empty) throws Exception {
        directory = empty;
        reopen();
        store().replica(GROUP);
    }

    @AfterEach
    final void close() throws IOException {
        LogStore closing = store;
        store = null;
        if (closing != null) {
            closing.close();
        }
    }

    final LogStore store() {
        return Objects.requireNonNull(store, "Storage.open must return a store");
    }

    final SnapshotStore snapshots() {
        return store().snapshots();
    }

    final LogStore open(ClusterId cluster, NodeId node) throws Exception {
        return contract.storage(Objects.requireNonNull(directory)).open(cluster, node);
    }

    final void reopen() throws IOException {
        close();
        store =
                assertDoesNotThrow(
                        () -> open(Samples.CLUSTER, Samples.N1),
                        "Storage.open must accept a new, closed or crashed storage");
    }

    final void crashAndReopen() throws Exception {
        contract.crash(store());
        store = null;
        reopen();
    }

    final RecoveredReplica syncAndRecover() throws IOException {
        store().sync();
        reopen();
        return store().replica(GROUP);
    }

    final void append(GroupId group, List<Entry> entries) throws IOException {
        store().append(new ReplicaWrite(group, null, VOTED, 0, entries));
    }

    final SnapshotId writeSnapshot(GroupId group, long term, long index) throws IOException {
        return snapshots().write(group, Samples.meta(term, index), SnapshotImage.CONTENT);
    }

    /** Returns the verdict on a peer's boot. */
    final @Nullable Fault meet(HostIdentity peer) {
        CompletableFuture<@Nullable Fault> verdict = new CompletableFuture<>();
        store().peerBoots().meet(peer, verdict::complete);
        assertDoesNotThrow(
                () -> {
                    verdict.get(30, TimeUnit.SECONDS);
                },
                "PeerBoots.meet must call its callback");
        return verdict.join();
    }

    /** Checks that the log ends with the expected entries. */
    final void checkLog(GroupId group, List<Entry> expected, String rule) {
        assertEquals(
                expected.get(expected.size() - 1).index(),
                store().written(group).lastIndex(),
                rule + " (last index)");
        List<Entry> found = new ArrayList<>();
        while (found.size() < expected.size()) {
            long from = expected.get(found.size()).index();
            List<Entry> page = assertDoesNotThrow(() -> store().read(group, from, 1 << 20), rule);
            assertFalse(page.isEmpty(), "LogStore.read must return at least one entry");
            found.addAll(page);
        }
        assertIterableEquals(expected, found, rule + " (term, index, kind, timestamp and payload)");
    }

    /** Checks that a snapshot is listed and has the expected bytes. */
    final void checkSnapshot(SnapshotImage image, String rule) throws IOException {
        assertTrue(snapshots().list(image.group()).contains(image.id()), rule);
        try (InputStream in = snapshots().open(image.group(), image.id())) {
            assertArrayEquals(image.bytes().toByteArray(), in.readAllBytes(), rule);
        }
    }
}
