package dev.lockstep.raft.testkit.contract;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.spi.SnapshotWriter;
import java.io.ByteArrayOutputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests writing, downloading, reading and deleting snapshots. */
abstract class SnapshotCases extends StorageCases {
    SnapshotCases(StorageContract contract) {
        super(contract);
    }

    @BeforeEach
    final void fillLogs() throws IOException {
        store().replica(OTHER);
        append(GROUP, Samples.entries(1, 1, 100));
        append(OTHER, Samples.entries(1, 1, 100));
        store().sync();
    }

    @Test
    void writtenSnapshotIsPublished() throws IOException {
        SnapshotImage image = SnapshotImage.of(GROUP, 1, 9);
        assertEquals(
                image.id(),
                writeSnapshot(GROUP, 1, 9),
                "SnapshotStore.write must return the ID from SnapshotWriter.finish");
        checkSnapshot(image, "SnapshotStore.write must publish the bytes of SnapshotWriter");
        assertEquals(List.of(), snapshots().list(OTHER), "a snapshot must belong to one group");
        syncAndRecover();
        checkSnapshot(image, "a published snapshot must survive a restart");
    }

    @Test
    void snapshotsAreListedInIndexOrder() throws IOException {
        SnapshotId second = writeSnapshot(GROUP, 1, 20);
        SnapshotId first = writeSnapshot(GROUP, 1, 9);
        SnapshotId third = writeSnapshot(GROUP, 1, 100);
        assertEquals(
                List.of(first, second, third),
                snapshots().list(GROUP),
                "SnapshotStore.list must be in ascending index order");
    }

    /** A durable state's full snapshot may follow its snapshot by reference. */
    @Test
    void secondSnapshotAtOnePositionIsPublished() throws IOException {
        snapshots().write(GROUP, Samples.meta(1, 9), out -> {});
        SnapshotImage image = SnapshotImage.of(GROUP, 1, 9);
        String rule = "a snapshot must be published even if its position has one";
        assertDoesNotThrow(() -> writeSnapshot(GROUP, 1, 9), rule);
        checkSnapshot(image, rule);
        syncAndRecover();
        checkSnapshot(image, rule);
        snapshots().delete(GROUP, image.id().position());
        checkNoneListed("SnapshotStore.delete must delete every snapshot at the position");
    }

    @Test
    void deletionsSpareOtherGroups() throws IOException {
        SnapshotImage written = SnapshotImage.of(OTHER, 1, 8);
        SnapshotImage downloading = SnapshotImage.of(OTHER, 1, 9);
        writeSnapshot(OTHER, 1, 8);
        downloading.send(snapshots());
        snapshots().delete(GROUP, writeSnapshot(GROUP, 1, 8).position());
        snapshots().setAside(GROUP, writeSnapshot(GROUP, 1, 8).position());
        SnapshotImage.of(GROUP, 1, 9).sendChunk(snapshots(), 0);
        snapshots().abandon(GROUP);
        store().remove(GROUP);
        String rule = "deleting a snapshot, a download or a replica must spare other groups";
        assertDoesNotThrow(() -> downloading.prove(snapshots()), rule);
        checkSnapshot(written, rule);
        checkSnapshot(downloading, rule);
    }

    @Test
    void divergedStateIsNoSnapshot() throws IOException {
        try {
            snapshots().keepDiverged(GROUP, Samples.meta(1, 9), SnapshotImage.CONTENT);
        } catch (UnsupportedOperationException e) {
            Assumptions.abort("SnapshotStore.keepDiverged is not implemented");
        }
        String rule = "only openDiverged may return a diverged state";
        checkNoneListed(rule);
        assertNull(syncAndRecover().snapshot(), rule);
    }

    @Test
    void chunksThatWereReadDoNotChange() throws IOException {
        SnapshotId id = writeSnapshot(GROUP, 1, 9);
        Payload first = snapshots().read(GROUP, id, 0, 1000);
        Payload copy = Payload.wrap(first.toByteArray());
        Payload unused = snapshots().read(GROUP, id, 1000, 1000);
        assertEquals(
                copy, first, "SnapshotStore.read must not reuse an array that it has returned");
    }

    @Test
    void failedWritePublishesNothing() throws IOException {
        IOException failure = new IOException("the state machine failed");
        SnapshotStore.Content failing =
                out -> {
                    SnapshotImage.CONTENT.writeTo(out);
                    checkNoneListed("an unfinished snapshot must not be listed");
                    throw failure;
                };
        String rule = "SnapshotStore.write must propagate the content's exception";
        assertSame(
                failure,
                assertThrows(
                        IOException.class,
                        () -> snapshots().write(GROUP, Samples.meta(1, 9), failing),
                        rule),
                rule);
        checkNoneListed("a failed write must publish nothing");
        assertDoesNotThrow(
                () -> {
                    append(GROUP, Samples.entries(1, 101, 101));
                    store().sync();
                    writeSnapshot(GROUP, 1, 9);
                },
                "a failure must affect only the snapshot concerned");
    }

    @Test
    void unwantedSnapshotIsNotPublished() throws IOException {
        SnapshotStore.Content unwanted =
                new SnapshotStore.Content() {
                    @Override
                    public void writeTo(SnapshotWriter out) throws IOException {
                        SnapshotImage.CONTENT.writeTo(out);
                    }

                    @Override
                    public boolean isWanted() {
                        return false;
                    }
                };
        String rule = "SnapshotStore.write must not publish a snapshot unless Content.isWanted";
        assertThrows(
                IOException.class,
                () -> snapshots().write(GROUP, Samples.meta(1, 9), unwanted),
                rule);
        checkNoneListed(rule);
    }

    @Test
    void chunksAddUpToTheSnapshot() throws IOException {
        SnapshotId id = writeSnapshot(GROUP, 1, 9);
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        while (all.size() < id.bytes()) {
            Payload chunk = snapshots().read(GROUP, id, all.size(), 30_001);
            assertTrue(
                    chunk.size() > 0 && chunk.size() <= 30_001,
                    "SnapshotStore.read must return 1 to maxBytes bytes before the end");
            all.writeBytes(chunk.toByteArray());
        }
        assertArrayEquals(
                SnapshotImage.of(GROUP, 1, 9).bytes().toByteArray(),
                all.toByteArray(),
                "SnapshotStore.read must return the bytes at the offset");
        assertEquals(
                Payload.EMPTY,
                snapshots().read(GROUP, id, id.bytes(), 100),
                "SnapshotStore.read must return no bytes at the end");
    }

    @Test
    void downloadIsPublishedOnceVerified() throws IOException {
        SnapshotImage.of(GROUP, 1, 8).sendChunk(snapshots(), 0);
        SnapshotImage image = SnapshotImage.of(GROUP, 1, 9);
        assertDoesNotThrow(
                () -> image.send(snapshots()),
                "a chunk at offset 0 must replace the previous download");
        checkNoneListed("an unverified download must not be listed");
        assertEquals(
                image.meta(),
                image.prove(snapshots()),
                "SnapshotStore.prove must return the snapshot's metadata");
        syncAndRecover();
        checkSnapshot(image, "a verified download must survive a restart");
    }

    @Test
    void corruptDownloadIsRejected() throws IOException {
        SnapshotImage intact = SnapshotImage.of(GROUP, 1, 9);
        SnapshotImage mislabelled =
                new SnapshotImage(
                        GROUP, intact.meta(), withOtherChecksum(intact.id()), intact.bytes());
        String rule = "SnapshotStore.prove must reject a download that does not match its ID";
        for (SnapshotImage image : List.of(intact.corrupted(), mislabelled)) {
            image.send(snapshots());
            StorageException failure =
                    assertThrows(StorageException.class, () -> image.prove(snapshots()), rule);
            assertEquals(Fault.Code.SNAPSHOT_CORRUPT, failure.fault().code(), rule);
            checkNoneListed(rule);
        }
    }

    @Test
    void incompleteDownloadIsRejected() throws IOException {
        SnapshotImage image = SnapshotImage.of(GROUP, 1, 9);
        image.sendChunk(snapshots(), 0);
        assertThrows(
                IOException.class,
                () -> image.sendChunk(snapshots(), 2),
                "SnapshotStore.receive must reject a chunk after a gap");
        image.sendChunk(snapshots(), 0);
        assertThrows(
                IOException.class,
                () -> image.prove(snapshots()),
                "SnapshotStore.prove must reject an incomplete download");
        checkNoneListed("an incomplete download must not be listed");
    }

    @Test
    void abandonAndRestartDiscardADownload() throws IOException {
        SnapshotImage image = SnapshotImage.of(GROUP, 1, 9);
        image.sendChunk(snapshots(), 0);
        snapshots().abandon(GROUP);
        assertThrows(
                IOException.class,
                () -> image.sendChunk(snapshots(), 1),
                "SnapshotStore.abandon must discard the download");
        image.sendChunk(snapshots(), 0);
        syncAndRecover();
        String rule = "unfinished snapshots of an earlier process must be discarded";
        if (snapshots().interrupted(GROUP) == null) {
            assertThrows(IOException.class, () -> image.sendChunk(snapshots(), 1), rule);
        }
        checkNoneListed(rule);
    }

    @Test
    void deletedAndQuarantinedSnapshotsAreNotListed() throws IOException {
        SnapshotId deleted = writeSnapshot(GROUP, 1, 7);
        SnapshotId kept = writeSnapshot(GROUP, 1, 8);
        snapshots().setAside(GROUP, writeSnapshot(GROUP, 1, 9).position());
        snapshots().delete(GROUP, deleted.position());
        assertDoesNotThrow(
                () -> snapshots().delete(GROUP, deleted.position()),
                "SnapshotStore.delete must ignore a missing snapshot");
        assertEquals(
                List.of(kept),
                snapshots().list(GROUP),
                "delete and setAside must unlist exactly the given snapshot");
        for (SnapshotId missing : List.of(deleted, withOtherChecksum(kept))) {
            assertThrows(
                    FileNotFoundException.class,
                    () -> snapshots().open(GROUP, missing).close(),
                    "SnapshotStore.open must reject an ID that is not listed");
            assertThrows(
                    FileNotFoundException.class,
                    () -> snapshots().read(GROUP, missing, 0, 1),
                    "SnapshotStore.read must reject an ID that is not listed");
        }
    }

    @Test
    void writesAndDownloadsRunConcurrently() throws Exception {
        String rule = "SnapshotStore must allow one writer and one download per group at a time";
        List<Concurrently.Task> tasks = new ArrayList<>();
        for (GroupId group : List.of(GROUP, OTHER)) {
            SnapshotImage image = SnapshotImage.of(group, 1, 9);
            tasks.add(() -> writeSnapshot(group, 1, 8));
            tasks.add(
                    () -> {
                        image.send(snapshots());
                        image.prove(snapshots());
                    });
        }
        Concurrently.run(rule, tasks.toArray(Concurrently.Task[]::new));
        for (GroupId group : List.of(GROUP, OTHER)) {
            checkSnapshot(SnapshotImage.of(group, 1, 8), rule);
            checkSnapshot(SnapshotImage.of(group, 1, 9), rule);
        }
    }

    private static SnapshotId withOtherChecksum(SnapshotId id) {
        return new SnapshotId(id.position(), id.bytes(), ~id.checksum());
    }

    private void checkNoneListed(String rule) throws IOException {
        assertEquals(List.of(), snapshots().list(GROUP), rule);
    }
}
