package dev.lockstep.raft.transport.netty;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Frames of one urgency that wait for one peer's socket. Small ones are put together in one buffer,
 * so what waits takes about as much memory as it has bytes. A buffer holds whole frames.
 */
final class FrameLane {
    /** Nor is a frame of several envelopes any larger. */
    static final int CHUNK_BYTES = 32 * 1024;

    private final Channel channel;
    private final long maxBytes;
    private final ArrayDeque<ByteBuf> full = new ArrayDeque<>();
    private @Nullable ByteBuf open;

    /** Where the last frame of {@code open} begins. */
    private int lastFrame;

    private long queuedTotal;
    private long writtenTotal;
    private final Seldom shortages = new Seldom();

    /**
     * @param maxBytes what {@link #isFull} goes by
     */
    FrameLane(Channel channel, long maxBytes) {
        this.channel = channel;
        this.maxBytes = maxBytes;
    }

    /**
     * While it isn't, a frame of any size is taken, so the bound is exceeded by one at most: many
     * groups with small frames fill each gap at once, and a large one would never find room.
     */
    boolean isFull() {
        return queuedTotal - writtenTotal >= maxBytes;
    }

    /**
     * Counts a frame of that size as queued.
     *
     * @return where it is to be written; null when there is no memory for it, and nothing is queued
     */
    @Nullable ByteBuf room(int size) {
        ByteBuf current = open;
        if (current == null || current.writableBytes() < size) {
            ByteBuf next = buffer(Math.max(size, CHUNK_BYTES));
            if (next == null) {
                return null;
            }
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
     * Counts so many bytes as added to the frame that was queued last.
     *
     * @return where they are to be written; null when that frame has left, or its buffer is full
     */
    @Nullable ByteBuf roomInLastFrame(int size) {
        ByteBuf current = open;
        if (current == null || current.writableBytes() < size) {
            return null;
        }
        queuedTotal += size;
        return current;
    }

    /** Where that frame begins. */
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
            if (shortages.isTime()) {
                PeerConnection.LOG.error(
                        "No memory to queue {} bytes for {}; they will be sent later: {}. Raise"
                                + " -XX:MaxDirectMemorySize or -Xmx, or lower the queue limits in NettyOptions",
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

    /** The frames that have waited longest, for the socket; null when there are none. */
    @Nullable ByteBuf poll() {
        ByteBuf next = full.pollFirst();
        if (next == null) {
            next = open;
            open = null;
        }
        return next;
    }

    /** The socket has taken so many bytes of what was polled. */
    void written(int size) {
        writtenTotal += size;
    }

    void discard() {
        for (ByteBuf chunk = poll(); chunk != null; chunk = poll()) {
            chunk.release();
        }
    }

    /** All bytes ever queued. */
    long queuedTotal() {
        return queuedTotal;
    }

    /** All bytes that the socket has taken. */
    long writtenTotal() {
        return writtenTotal;
    }
}
