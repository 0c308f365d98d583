package dev.lockstep.raft.core.snapshot;

import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The sliding window of one snapshot download: the chunks that are requested and not yet stored.
 *
 * <p>The window is a multiple of the measured bandwidth-delay product. Latency is measured until a
 * chunk is stored, so a slow disk or a link shared with other groups shrinks the window too. The
 * sender chooses the chunk size, and the window assumes that it stays the same.
 *
 * <p>A timeout cannot tell a lost chunk from a slow one, but a <em>probe</em> can. It requests the
 * file's last byte, and its response queues behind the chunks requested before it. Those that are
 * still missing when it arrives are requested again.
 *
 * <p>A probe is sent after a gap or an election timeout of silence.
 *
 * <p>{@code SnapshotPipelineTest} tests this mechanism.
 */
final class ChunkWindow {

    /** The limit beyond the bandwidth-delay product. It fits the transport's default send queue. */
    private static final int MAX_QUEUED_BYTES = 5 << 20;

    private static final int MIN_CHUNKS = 2;
    private static final int MAX_CHUNKS = 2048;
    private static final int MAX_PROBES = 2 * MAX_CHUNKS;

    /** The window in bandwidth-delay products, and so its growth factor per round trip. */
    private static final int GAIN = 3;

    private static final double CEILING_GROWTH = 0.125;
    private static final long MIN_LATENCY_NANOS = 1_000_000;

    /** Latency above this is taken for queueing, which a larger window would only increase. */
    private static final long MAX_BASE_LATENCY_NANOS = 250_000_000;

    private final SnapshotId id;

    /** Adjacent chunks by offset, starting at {@link #stored}. */
    private final TreeMap<Long, Chunk> chunks = new TreeMap<>();

    /** Probes without a response, oldest first. */
    private final ArrayDeque<Probe> probes = new ArrayDeque<>();

    private long stored;
    private int chunkBytes;
    private int capacity = 1;
    private long lastSequence;
    private long baseLatencyNanos = MAX_BASE_LATENCY_NANOS;

    /** Limits the capacity after a loss, which usually means that the send queue was full. */
    private double ceiling = MAX_CHUNKS;

    /** A probe, which tests the requests with sequence numbers before {@code covers}. */
    private record Probe(long sequence, long covers) {}

    private static final class Chunk {
        final long requestedNanos;

        /** The chunks in the window when this one was requested, including itself. */
        final int depth;

        long sequence;
        long end;
        @Nullable Payload bytes;

        Chunk(long requestedNanos, int depth, long sequence, long end) {
            this.requestedNanos = requestedNanos;
            this.depth = depth;
            this.sequence = sequence;
            this.end = end;
        }
    }

    /**
     * Creates a window that awaits the chunk at an offset, which was requested at the given time.
     */
    ChunkWindow(SnapshotId id, long offset, int chunkBytes, long requestedNanos) {
        this.id = id;
        this.chunkBytes = chunkBytes;
        this.stored = offset;
        chunks.put(
                offset, new Chunk(requestedNanos, 1, 0, Math.min(offset + chunkBytes, id.bytes())));
    }

    SnapshotId id() {
        return id;
    }

    long storedBytes() {
        return stored;
    }

    int chunkBytes() {
        return chunkBytes;
    }

    /** Extends the window to its capacity or the given size, and returns the offsets to request. */
    List<Long> fill(long nowNanos, long maxBytes) {
        long maxChunks = Math.max(1, maxBytes / chunkBytes);
        List<Long> offsets = new ArrayList<>();
        long next = chunks.isEmpty() ? stored : chunks.lastEntry().getValue().end;
        while (next < id.bytes() && chunks.size() < capacity && chunks.size() < maxChunks) {
            long end = next + Math.min(chunkBytes, id.bytes() - next);
            chunks.put(next, new Chunk(nowNanos, chunks.size() + 1, ++lastSequence, end));
            offsets.add(next);
            next = end;
        }
        return offsets;
    }

    /**
     * Forgets all chunks and requests, except for a first chunk that has arrived or is requested
     * now.
     */
    void restart(long nowNanos) {
        chunks.tailMap(stored, false).clear();
        probes.clear();
        if (nextToStore() == null) {
            long end = Math.min(stored + chunkBytes, id.bytes());
            chunks.put(stored, new Chunk(nowNanos, 1, ++lastSequence, end));
        }
    }

    /** Buffers a chunk and returns its response time, or -1 if it is not awaited. */
    long accept(long offset, Payload bytes, long nowNanos) {
        Chunk chunk = chunks.get(offset);
        if (chunk == null || chunk.bytes != null) {
            return -1;
        }
        chunk.bytes = bytes;
        if (offset + bytes.size() != chunk.end) { // the later requests have the wrong offsets
            chunk.end = offset + bytes.size();
            chunkBytes = bytes.size();
            chunks.tailMap(offset, false).clear();
        }
        while (!probes.isEmpty() && probes.getFirst().sequence() < chunk.sequence) {
            probes.removeFirst();
        }
        return nowNanos - chunk.requestedNanos;
    }

    /** Returns whether a chunk before this offset has not arrived. */
    boolean hasGapBefore(long offset) {
        return chunks.headMap(offset).values().stream().anyMatch(chunk -> chunk.bytes == null);
    }

    /** Returns whether a requested chunk has not arrived. */
    boolean isWaiting() {
        return hasGapBefore(id.bytes());
    }

    /** Returns the chunk at {@link #storedBytes}, or null if it has not arrived. */
    @Nullable Payload nextToStore() {
        Chunk first = chunks.get(stored);
        return first == null ? null : first.bytes;
    }

    /** Slides the window past its first chunk, and adapts the capacity. */
    void onStored(long nowNanos) {
        Chunk chunk = chunks.pollFirstEntry().getValue();
        stored = chunk.end;
        long latency = Math.max(MIN_LATENCY_NANOS, nowNanos - chunk.requestedNanos);
        baseLatencyNanos = Math.min(baseLatencyNanos, latency);
        double chunksOnLink = (double) chunk.depth * baseLatencyNanos / latency;
        long wanted =
                (long)
                        Math.ceil(
                                Math.min(
                                        chunksOnLink * GAIN,
                                        chunksOnLink + (double) MAX_QUEUED_BYTES / chunkBytes));
        int limit = SnapshotEvent.WindowLimited.MAX_BYTES / chunkBytes;
        ceiling = Math.min(MAX_CHUNKS, ceiling + CEILING_GROWTH);
        capacity = (int) Math.min((long) ceiling, Math.max(MIN_CHUNKS, Math.min(wanted, limit)));
    }

    /**
     * Skips the bytes before an offset, except for those of a requested chunk that extends past it.
     */
    void skipTo(long offset) {
        while (!chunks.isEmpty() && chunks.firstEntry().getValue().end <= offset) {
            chunks.pollFirstEntry();
        }
        stored = chunks.isEmpty() ? Math.max(stored, offset) : chunks.firstKey();
    }

    /** Returns whether chunks have been lost recently. */
    boolean isLossy() {
        return ceiling < MAX_CHUNKS;
    }

    /** Records a probe for all requests so far, and returns the offset to request. */
    long probe() {
        return addProbe(lastSequence + 1);
    }

    /** Like {@link #probe}, for only the requests that the chunk at this offset has overtaken. */
    long probeOvertaken(long offset) {
        return addProbe(Objects.requireNonNull(chunks.get(offset)).sequence);
    }

    private long addProbe(long covers) {
        if (probes.size() < MAX_PROBES) {
            probes.addLast(new Probe(++lastSequence, covers));
        }
        return ChunkProbe.offset(id);
    }

    /** Returns whether a response belongs to a probe rather than to a last chunk of one byte. */
    boolean isProbeResponse(long offset) {
        if (offset != ChunkProbe.offset(id) || probes.isEmpty()) {
            return false;
        }
        Chunk last = chunks.get(offset);
        return last == null || last.bytes != null || probes.getFirst().sequence() < last.sequence;
    }

    /** Returns the offsets that the oldest probe shows to be lost, to be requested again. */
    List<Long> onProbeResponse() {
        Probe probe = probes.removeFirst();
        List<Long> lost = new ArrayList<>();
        for (Map.Entry<Long, Chunk> entry : chunks.entrySet()) {
            Chunk chunk = entry.getValue();
            if (chunk.bytes == null && chunk.sequence < probe.covers()) {
                chunk.sequence = ++lastSequence;
                lost.add(entry.getKey());
            }
        }
        if (!lost.isEmpty()) {
            ceiling = Math.max(1, chunks.size() - lost.size());
        }
        return lost;
    }
}
