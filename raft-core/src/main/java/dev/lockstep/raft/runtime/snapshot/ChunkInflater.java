package dev.lockstep.raft.runtime.snapshot;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.message.CompressedChunk;
import dev.lockstep.raft.message.FetchSnapshot;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.monitor.GroupLogger;
import java.util.concurrent.Executor;
import java.util.zip.DataFormatException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Inflates incoming chunks on the receive loop, so that the core sees only plain ones. A chunk that
 * is corrupt or has no memory is dropped, and the core requests it again. Called on the core loop.
 *
 * <p>Plain chunks wait for earlier compressed ones, because the core takes a chunk for lost if a
 * probe's response overtakes it.
 */
public final class ChunkInflater {
    private static final Logger LOG = Loggers.of(ChunkInflater.class);

    /** The charge for a queued task, which bounds the number of small chunks. */
    private static final int TASK_BYTES = 128;

    private final GroupId group;
    private final SnapshotOwner replica;
    private final GroupLogger log;
    private final SnapshotMemory memory;
    private final Executor receiveLoop;
    private final DownloadAdmission admission;

    private long queuedBytes;

    /** The last snapshot with a corrupt chunk. Its remaining chunks are requested plain. */
    private @Nullable SnapshotId corrupt;

    ChunkInflater(
            GroupId group,
            SnapshotOwner replica,
            GroupLogger log,
            SnapshotMemory memory,
            Executor receiveLoop,
            DownloadAdmission admission) {
        this.group = group;
        this.replica = replica;
        this.log = log;
        this.memory = memory;
        this.receiveLoop = receiveLoop;
        this.admission = admission;
    }

    /** Returns the request with compression accepted, unless that has failed for its snapshot. */
    public FetchSnapshot acceptCompressed(FetchSnapshot request) {
        SnapshotId id = request.id();
        boolean hasFailed = corrupt != null && (id == null || id.equals(corrupt));
        return new FetchSnapshot(request.atLeast(), id, request.offset(), !hasFailed);
    }

    public void received(ReplicaId from, SnapshotChunk chunk) {
        if (queuedBytes == 0) {
            deliver(from, chunk);
        } else {
            enqueue(chunk.bytes().size(), () -> replica.post(() -> deliver(from, chunk)));
        }
    }

    public void received(ReplicaId from, CompressedChunk chunk) {
        enqueue(chunk.plainBytes() + chunk.deflated().size(), () -> inflate(from, chunk));
    }

    /** A full window fits: a chunk in both forms takes less than twice its plain size. */
    private void enqueue(int chunkBytes, Runnable task) {
        long bytes = (long) chunkBytes + TASK_BYTES;
        long limit = 2 * admission.windowBytes();
        if (limit == 0 || queuedBytes > limit) {
            return;
        }
        queuedBytes += bytes;
        memory.inflations.charge(bytes);
        receiveLoop.execute(
                () -> {
                    try {
                        task.run();
                    } finally { // a closed replica may never run what is posted to it
                        memory.inflations.release(bytes);
                        replica.post(() -> queuedBytes -= bytes);
                    }
                });
    }

    private void inflate(ReplicaId from, CompressedChunk chunk) {
        try {
            SnapshotChunk plain = ChunkCompression.inflate(chunk);
            replica.post(() -> deliver(from, plain));
        } catch (DataFormatException e) {
            replica.post(() -> refuse(from, chunk.id(), e));
        }
    }

    private void deliver(ReplicaId from, SnapshotChunk chunk) {
        admission.received(chunk, () -> replica.step(new Event.Received(from, chunk)));
    }

    private void refuse(ReplicaId from, SnapshotId id, DataFormatException cause) {
        if (!id.equals(corrupt)) {
            corrupt = id;
            log.warn(
                    LOG,
                    "{}: {} sent a corrupt compressed chunk of snapshot {} ({}). The"
                            + " chunk was not stored, and the download continues uncompressed. If"
                            + " this recurs, check the network and the memory of both hosts",
                    group,
                    from.node(),
                    id,
                    cause.getMessage());
        }
    }
}
