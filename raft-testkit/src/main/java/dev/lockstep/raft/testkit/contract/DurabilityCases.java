package dev.lockstep.raft.testkit.contract;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.ReplicaWrite;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests power losses and failed syncs. Crashes repeat, because one may keep unsynced data by
 * chance.
 */
abstract class DurabilityCases extends StorageCases {
    private static final int CRASHES = 8;

    DurabilityCases(StorageContract contract) {
        super(contract);
    }

    @Test
    void bootsAndIncarnationsSurvive() throws Exception {
        for (int round = 1; round <= CRASHES; round++) {
            HostIdentity before = store().identity();
            crashAndReopen();
            assertTrue(
                    store().identity().isOfSameDirectory(before),
                    "a storage's incarnation must survive a crash");
            assertEquals(
                    before.boot() + 1,
                    store().identity().boot(),
                    "Storage.open must increment the boot number durably");
            GroupId group = GroupId.of("group-" + round);
            ReplicaId created = store().replica(group).id();
            crashAndReopen();
            assertEquals(
                    created,
                    store().replica(group).id(),
                    "LogStore.replica must sync a new replica");
        }
    }

    @Test
    void syncedVotesSurvive() throws Exception {
        for (int term = 1; term <= CRASHES; term++) {
            HardState vote = new HardState(term, Samples.replica(Samples.N2));
            store().append(new ReplicaWrite(GROUP, null, vote, 0, List.of()));
            sync(term);
            crashAndReopen();
            assertEquals(
                    vote, store().replica(GROUP).hardState(), "a synced vote must survive a crash");
        }
    }

    @Test
    void syncedEntriesSurviveWithAPrefixOfTheRest() throws Exception {
        long last = 0;
        for (int round = 1; round <= CRASHES; round++) {
            long synced = last + 20;
            append(GROUP, Samples.entries(1, last + 1, synced));
            sync(round);
            append(GROUP, Samples.entries(1, synced + 1, synced + 10));
            append(GROUP, Samples.entries(1, synced + 11, synced + 20));
            crashAndReopen();
            last = store().replica(GROUP).lastIndex();
            assertTrue(
                    last >= synced,
                    "synced entries must survive a crash: synced "
                            + synced
                            + ", recovered "
                            + last);
            checkLog(
                    GROUP,
                    Samples.entries(1, 1, Math.min(last, synced + 20)),
                    "a crash must leave a prefix of the appended entries");
        }
    }

    @Test
    void oneSyncCoversEveryGroup() throws Exception {
        List<GroupId> groups = List.of(GROUP, OTHER);
        store().replica(OTHER);
        for (int index = 1; index <= CRASHES; index++) {
            for (GroupId group : groups) {
                append(group, Samples.entries(1, index, index));
            }
            sync(index);
            crashAndReopen();
            for (GroupId group : groups) {
                assertEquals(
                        index, store().replica(group).lastIndex(), "a sync must cover every group");
            }
        }
    }

    @Test
    void syncedTruncationsSurvive() throws Exception {
        append(GROUP, Samples.entries(1, 1, CRASHES + 1));
        store().sync();
        for (int last = CRASHES; last > 0; last--) {
            store().append(new ReplicaWrite(GROUP, null, null, last + 1L, List.of()));
            sync(last);
            crashAndReopen();
            assertEquals(
                    last,
                    store().replica(GROUP).lastIndex(),
                    "a synced truncation must survive a crash");
        }
    }

    @Test
    void removalsSurvive() throws Exception {
        for (int round = 1; round <= CRASHES; round++) {
            ReplicaId removed = store().replica(GROUP).id();
            append(GROUP, List.of());
            store().sync();
            store().remove(GROUP);
            crashAndReopen();
            assertNotEquals(removed, store().replica(GROUP).id(), "a removal must survive a crash");
        }
    }

    @Test
    void peerBootsSurvive() throws Exception {
        HostIdentity peer = Samples.identity(Samples.CLUSTER, Samples.N2);
        for (int round = 1; round <= CRASHES; round++) {
            HostIdentity next = peer.next(round);
            assertNull(meet(next), "PeerBoots must accept a peer's next boot");
            crashAndReopen();
            assertNotNull(meet(peer), "an accepted boot must survive a crash");
            peer = next;
        }
    }

    @Test
    void publishedSnapshotsSurvive() throws Exception {
        append(GROUP, Samples.entries(1, 1, CRASHES));
        store().sync();
        for (int index = 1; index <= CRASHES; index++) {
            SnapshotImage image = SnapshotImage.of(GROUP, 1, index);
            if (index % 2 == 0) {
                writeSnapshot(GROUP, 1, index);
            } else {
                image.send(snapshots());
                image.prove(snapshots());
            }
            SnapshotImage.of(GROUP, 1, 100).sendChunk(snapshots(), 0);
            crashAndReopen();
            String rule = "the latest published snapshot must survive a crash";
            assertEquals(image.meta(), store().replica(GROUP).snapshot(), rule);
            checkSnapshot(image, rule);
        }
    }

    @Test
    void failedSyncIsFinal() throws Exception {
        append(GROUP, Samples.entries(1, 1, 3));
        contract.failNextSync(store());
        assertThrows(
                IOException.class,
                () -> {
                    append(GROUP, Samples.entries(1, 4, 4)); // a store may sync in append
                    store().sync();
                },
                "a failed sync must be reported and never retried");
        String rule = "after an I/O failure, the store must reject all further writes";
        assertThrows(Exception.class, () -> store().sync(), rule);
        assertThrows(Exception.class, () -> append(GROUP, List.of()), rule);
    }

    /** Alternates between the two sync methods. */
    private void sync(int round) throws IOException {
        if (round % 2 == 0) {
            store().sync();
        } else {
            store().sync(() -> {});
        }
    }
}
