package dev.lockstep.raft.storage.snapshot;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.spi.SnapshotReader;
import dev.lockstep.raft.storage.io.DiskIo;
import dev.lockstep.raft.storage.io.DiskStreams;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Writes snapshots received from other hosts, at most one per group, and verifies them in steps
 * before publishing them.
 */
final class SnapshotDownloads {
    /** The bytes of a download that one call verifies. */
    private static final int VERIFY_STEP_BYTES = SnapshotCatalog.BUFFER_BYTES;

    private final SnapshotCatalog catalog;
    private final SnapshotSpaceGuard spaceGuard;
    private final ConcurrentHashMap<GroupId, Download> fetched = new ConcurrentHashMap<>();

    private static final class Download implements Closeable {
        final SnapshotId id;
        final DiskIo.File file;
        final OutputStream out;
        long bytes;

        /** Null until all bytes have arrived. */
        @Nullable InputStream readBack;

        /** Null until verification starts. */
        @Nullable SnapshotReader verifier;

        Download(SnapshotId id, DiskIo.File file) {
            this.id = id;
            this.file = file;
            this.out = DiskStreams.writing(file);
        }

        @Override
        public void close() throws IOException {
            try (file) {
                if (readBack != null) {
                    readBack.close();
                }
            }
        }
    }

    SnapshotDownloads(SnapshotCatalog catalog, SnapshotSpaceGuard spaceGuard) {
        this.catalog = catalog;
        this.spaceGuard = spaceGuard;
    }

    void receive(GroupId group, SnapshotId id, long offset, Payload bytes) throws IOException {
        Download part = offset == 0 ? begin(group, id) : fetched.get(group);
        if (part == null || !part.id.equals(id) || part.bytes != offset) {
            throw new IOException(
                    "unexpected chunk at offset "
                            + offset
                            + " of snapshot "
                            + id
                            + ": received so far "
                            + (part == null ? "nothing" : part.bytes + " bytes of " + part.id));
        }
        try {
            if (offset > 0) {
                spaceGuard.checkAgain(part.file.name(), offset, bytes.size(), id.bytes() - offset);
            }
            part.out.write(bytes.toByteArray());
            part.bytes += bytes.size();
        } catch (IOException | RuntimeException e) {
            drop(group, part, e);
            throw e;
        }
    }

    @Nullable SnapshotMeta verify(GroupId group, SnapshotId id) throws IOException {
        Download part = fetched.get(group);
        if (part == null || !part.id.equals(id) || part.bytes < id.bytes()) {
            throw new IOException("the download of snapshot " + id + " is incomplete");
        }
        try {
            SnapshotReader verifier = part.verifier;
            if (verifier == null) {
                verifier = beginVerification(group, part);
            }
            if (!verifier.readOn(VERIFY_STEP_BYTES)) {
                return null;
            }
            SnapshotMeta meta = verifier.finishAs(group, id);
            if (meta.byReference()) {
                throw new IOException(
                        "snapshot "
                                + id
                                + " holds no state, so only the replica that took it can use it");
            }
            catalog.publish(part.file.name(), group, id);
            fetched.remove(group);
            part.close();
            return meta;
        } catch (IOException | RuntimeException e) {
            drop(group, part, e);
            throw e;
        }
    }

    private SnapshotReader beginVerification(GroupId group, Download part) throws IOException {
        String tempName = SnapshotName.fetched(group);
        part.file.sync();
        InputStream readBack = catalog.openToVerify(tempName);
        part.readBack = readBack;
        SnapshotReader verifier = new SnapshotReader(readBack, catalog.where(tempName));
        part.verifier = verifier;
        return verifier;
    }

    private void drop(GroupId group, Download part, Exception why) throws IOException {
        fetched.remove(group);
        part.close();
        catalog.deleteQuietly(SnapshotName.fetched(group), why);
    }

    private Download begin(GroupId group, SnapshotId id) throws IOException {
        Download before = fetched.remove(group);
        if (before != null) {
            before.close();
        }
        String tempName = SnapshotName.fetched(group);
        catalog.deleteIfExists(tempName);
        spaceGuard.checkFor(tempName, id.bytes());
        Download begun = new Download(id, catalog.create(tempName));
        fetched.put(group, begun);
        return begun;
    }

    void abandon(GroupId group) throws IOException {
        Download part = fetched.remove(group);
        if (part != null) {
            part.close();
            catalog.deleteIfExists(SnapshotName.fetched(group));
        }
    }

    /** Like {@link #abandon}, but also deletes a file that a failed download left. */
    void discard(GroupId group) throws IOException {
        Download part = fetched.remove(group);
        if (part != null) {
            part.close();
        }
        catalog.deleteIfExists(SnapshotName.fetched(group));
    }

    void close() throws IOException {
        for (Download part : fetched.values()) {
            part.close();
        }
    }
}
