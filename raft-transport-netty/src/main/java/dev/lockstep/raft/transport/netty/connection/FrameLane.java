package dev.lockstep.raft.transport.netty.connection;

import dev.lockstep.raft.transport.netty.codec.FrameEncoder;
import dev.lockstep.raft.transport.netty.flow.LaneMemory;
import dev.lockstep.raft.transport.netty.platform.BoundedAllocator;
import dev.lockstep.raft.transport.netty.platform.LogThrottle;
import dev.lockstep.raft.transport.netty.platform.TransportLog;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * The frames of one priority that are queued for one peer. Small frames share a buffer, so memory
 * use stays close to the queued bytes. A frame never spans buffers.
 */
final class FrameLane {
    /** The minimum buffer size, which also bounds a frame of several envelopes. */
    private static final int CHUNK_BYTES = FrameEncoder.MAX_SHARED_FRAME_BYTES;

    private final Channel channel;
    private final long maxBytes;
    private final LaneMemory memory;
    private final ArrayDeque<ByteBuf> full = new ArrayDeque<>();
    private @Nullable ByteBuf open;

    /** The buffers that were polled and are not yet written whole, oldest first. */
    private final ArrayDeque<Polled> polled = new ArrayDeque<>();

    private long polledTotal;

    /** The offset of the last frame in {@code open}. */
    private int lastFrame;

    private long queuedTotal;
    private long writtenTotal;
    private final LogThrottle shortages = new LogThrottle();

    private record Polled(long end, int capacity) {}

    FrameLane(Channel channel, long maxBytes, LaneMemory memory) {
        this.memory = memory;
        this.channel = channel;
        this.maxBytes = maxBytes;
    }

    /**
     * Returns whether the lane's limit or its share of the memory budget is reached. Until then a
     * frame of any size is accepted, because the small frames of many groups would otherwise starve
     * a large one.
     */
    boolean isFull() {
        return queuedTotal - writtenTotal >= maxBytes || memory.isFull();
    }

    /**
     * Reserves space for a new frame.
     *
     * @return the buffer to write it to, or null if there is no memory
     */
    @Nullable ByteBuf reserve(int size) {
        ByteBuf current = open;
        if (current == null || current.writableBytes() < size) {
            ByteBuf next = buffer(Math.max(size, CHUNK_BYTES));
            if (next == null) {
                return null;
            }
            memory.charge(next.capacity());
            if (current != null) {
                full.addLast(current);
            }
            current = next;
            open = next;
        }
        queuedTotal += size;
        lastFrame = current.writerIndex();
        return current;
    }

    /**
     * Reserves space at the end of the last frame.
     *
     * @param unwrittenBytes the bytes that were reserved before and are not yet in the buffer
     * @return the buffer to write to, or null if that frame was polled or its buffer is full
     */
    @Nullable ByteBuf reserveInLastFrame(int size, int unwrittenBytes) {
        ByteBuf current = open;
        if (current == null || current.writableBytes() - unwrittenBytes < size) {
            return null;
        }
        queuedTotal += size;
        return current;
    }

    /** Returns the offset of the last frame in its buffer. */
    int lastFrame() {
        return lastFrame;
    }

    private @Nullable ByteBuf buffer(int capacity) {
        try {
            return channel.alloc() instanceof BoundedAllocator bounded
                    ? bounded.queueBuffer(capacity)
                    : channel.alloc().directBuffer(capacity, capacity);
        } catch (OutOfMemoryError e) {
            // To the protocol this is one lost message.
            if (shortages.tryAcquire()) {
                TransportLog.LOG.error(
                        "No memory to queue {} bytes for {}; they will be sent later: {}. Raise"
                                + " -XX:MaxDirectMemorySize or -Xmx, or lower transport.max-queued-*-bytes",
                        capacity,
                        PeerConnection.remote(channel),
                        e.getMessage());
            }
            return null;
        }
    }

    boolean isEmpty() {
        return full.isEmpty() && open == null;
    }

    /** Removes and returns the oldest buffer, or null if the lane is empty. */
    @Nullable ByteBuf poll() {
        ByteBuf next = full.pollFirst();
        if (next == null) {
            next = open;
            open = null;
        }
        if (next != null) {
            polledTotal += next.readableBytes();
            polled.addLast(new Polled(polledTotal, next.capacity()));
        }
        return next;
    }

    /** Records that the socket accepted this many polled bytes. */
    void written(int size) {
        writtenTotal += size;
        while (!polled.isEmpty() && polled.getFirst().end() <= writtenTotal) {
            memory.release(polled.removeFirst().capacity());
        }
    }

    void discard() {
        for (ByteBuf chunk = poll(); chunk != null; chunk = poll()) {
            chunk.release();
        }
        memory.close();
    }

    /** Returns the total bytes ever queued. */
    long queuedTotal() {
        return queuedTotal;
    }

    /** Returns the total bytes that the socket has accepted. */
    long writtenTotal() {
        return writtenTotal;
    }
}
