package dev.lockstep.raft.runtime.snapshot;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.spi.MemoryBudget;
import org.jspecify.annotations.Nullable;

/**
 * Lets a replica download a snapshot only while the host has reserved memory for it. Confined to
 * the core loop.
 *
 * <p>A reservation covers one chunk and the verification. Without one, the core's requests are
 * dropped, and it repeats the first of them once it is admitted. The window grows beyond one chunk
 * only while no other download waits. A download that makes no progress loses its reservation but
 * keeps its file.
 *
 * <p>A reservation ranges from one chunk plus the file buffers up to the whole {@code ChunkWindow}.
 *
 * <p>{@code ConcurrentDownloadsTest} tests this mechanism.
 */
public final class DownloadAdmission {
    private static final int IDLE_ELECTION_TIMEOUTS = 4;

    /** The idle time doubles with each lost reservation, so that a slow link delivers a chunk. */
    private static final int MAX_DOUBLINGS = 6;

    private final SnapshotMemory memory;
    private final SnapshotOwner replica;

    private @Nullable Reservation reservation;

    /** The queue in which the replica waits, or null. */
    private @Nullable MemoryQueue awaited;

    private int doublings;
    private boolean storing;
    private boolean closed;

    private static final class Reservation {
        final MemoryQueue queue;

        /** The part of the window after its first chunk. */
        final MemoryBudget.Account window;

        boolean requested;
        boolean progressed;

        Reservation(MemoryQueue queue, MemoryBudget.Account window) {
            this.queue = queue;
            this.window = window;
        }
    }

    public DownloadAdmission(SnapshotMemory memory, SnapshotOwner replica) {
        this.memory = memory;
        this.replica = replica;
    }

    /** Returns whether a request may be sent now. If not, the replica waits for its turn. */
    public boolean mayRequest(NodeId source) {
        Reservation held = reserve(source);
        if (held != null) {
            held.requested = true;
            return true;
        }
        MemoryQueue queue = memory.downloadsFrom(source);
        if (!closed && awaited != queue) {
            awaited = queue;
            queue.acquire(reservedBytes(), () -> replica.post(() -> admitted(queue)));
        }
        return false;
    }

    /** Passes a response to the core, unless there is no memory for it. */
    void received(SnapshotChunk chunk, Runnable deliver) {
        SnapshotId id = chunk.id();
        if (id != null) {
            Reservation held = reservation;
            if (held == null) { // a late response; the core asks again if it needs the chunk
                return;
            }
            if (!held.queue.hasWaiters()) {
                long wanted =
                        Math.min(SnapshotEvent.WindowLimited.MAX_BYTES, id.bytes())
                                - windowBytes(held);
                held.window.charge(Math.max(0, Math.min(wanted, held.window.availableBytes())));
            }
            step(new SnapshotEvent.WindowLimited(windowBytes(held)));
        }
        deliver.run();
        if (id == null) {
            releaseIfEnded();
        }
    }

    void storeStarted() {
        storing = true;
    }

    /** Called after the core has learned the outcome of storing a chunk. */
    void storeEnded() {
        storing = false;
        doublings = 0;
        if (reservation != null) {
            reservation.progressed = true;
        }
        releaseIfEnded();
    }

    void releaseIfEnded() {
        if (!storing && !replica.isDownloading()) {
            release();
        }
    }

    void close() {
        closed = true;
        release();
    }

    private long reservedBytes() {
        return (long) replica.options().snapshotChunkBytes() + SnapshotMemory.FILE_BYTES;
    }

    /** Returns the memory that is reserved for chunks, or 0 without a reservation. */
    long windowBytes() {
        return reservation == null ? 0 : windowBytes(reservation);
    }

    private long windowBytes(Reservation held) {
        return replica.options().snapshotChunkBytes() + held.window.bytes();
    }

    private @Nullable Reservation reserve(NodeId source) {
        if (reservation == null && !closed) {
            MemoryQueue queue = memory.downloadsFrom(source);
            if (queue.tryAcquire(reservedBytes())) {
                return hold(queue);
            }
        }
        return reservation;
    }

    private Reservation hold(MemoryQueue queue) {
        Reservation held = new Reservation(queue, memory.newAccount());
        reservation = held;
        checkLater(held);
        awaited = null;
        return held;
    }

    private void admitted(MemoryQueue queue) {
        if (closed || awaited != queue) {
            queue.release(reservedBytes());
            return;
        }
        Reservation held = hold(queue);
        step(new SnapshotEvent.FetchAdmitted());
        replica.post( // after the effects: the core may no longer need a snapshot
                () -> {
                    if (reservation == held && !held.requested && !storing) {
                        release();
                    }
                });
    }

    private void checkLater(Reservation held) {
        replica.runAfter(
                () -> {
                    if (reservation == held) {
                        replica.post(() -> check(held));
                    }
                },
                (IDLE_ELECTION_TIMEOUTS * replica.options().electionTimeout().toNanos())
                        << doublings);
    }

    private void check(Reservation held) {
        if (reservation != held) {
            return;
        }
        if (storing || held.progressed || (held.requested && !held.queue.hasWaiters())) {
            held.progressed = false;
            held.requested = false;
            checkLater(held);
        } else {
            doublings = Math.min(MAX_DOUBLINGS, doublings + 1);
            release();
        }
    }

    private void release() {
        Reservation held = reservation;
        if (held != null) {
            reservation = null;
            if (!closed) {
                step(new SnapshotEvent.WindowLimited(0));
            }
            held.window.close();
            held.queue.release(reservedBytes());
        }
    }

    private void step(SnapshotEvent event) {
        replica.step(new Event.Snapshots(event));
    }
}
