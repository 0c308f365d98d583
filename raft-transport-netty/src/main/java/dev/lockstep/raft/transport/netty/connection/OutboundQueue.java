package dev.lockstep.raft.transport.netty.connection;

import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.Lane;
import dev.lockstep.raft.transport.netty.NettyOptions;
import dev.lockstep.raft.transport.netty.codec.FrameEncoder;
import dev.lockstep.raft.transport.netty.codec.MessageFormats;
import dev.lockstep.raft.transport.netty.platform.BoundedAllocator;
import dev.lockstep.raft.transport.netty.platform.LogThrottle;
import dev.lockstep.raft.transport.netty.platform.TransportLog;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import org.jspecify.annotations.Nullable;

/**
 * The send queue of one peer, with a bounded lane for each priority.
 *
 * <p>The channel receives only a little data at a time, from the highest-priority lane that has
 * any. A heartbeat therefore waits for about {@link #MAX_PENDING_BYTES} plus one frame, however
 * many entries are queued. Snapshots have the lowest priority, but get one buffer after every
 * {@link #LOG_BYTES_PER_SNAPSHOT_CHUNK} of log traffic.
 *
 * <p>Control messages that are flushed together share a frame, because thousands of groups send
 * heartbeats at the same moment. Small frames between two flushes take one system call. Under
 * backpressure the buffers keep filling, so a slow peer gets fewer, larger writes.
 *
 * <p>Any thread may call {@link #offer}; other methods run on the channel's event loop. The lock
 * guards the lanes and is not held during channel writes.
 */
final class OutboundQueue {
    /** Writing pauses while the channel holds this many bytes that the socket has not accepted. */
    static final int MAX_PENDING_BYTES = 128 * 1024;

    static final int LOG_BYTES_PER_SNAPSHOT_CHUNK = 4 * 1024 * 1024;

    /** A large frame is written in slices, so that keepalive can see its progress. */
    private static final int SLICE_BYTES = MAX_PENDING_BYTES;

    /** Writing also pauses at this many pending writes, so that small frames coalesce. */
    private static final int MAX_PENDING_WRITES = 4;

    private final Channel channel;
    private final long maxFrameBytes;
    private final FrameEncoder encoder = new FrameEncoder(new MessageFormats());
    private final LogThrottle oversize = new LogThrottle();
    private final FrameLane control;
    private final FrameLane log;
    private final FrameLane snapshot;

    /** Set when direct memory is scarce: the channel may copy all that it is given into it. */
    private final boolean slicesOnDemand;

    /** Whether the last control frame holds envelopes, and can therefore take more. */
    private boolean extendsLastFrame;

    /** The rest of a partly written chunk, which must leave before any other frame. */
    private @Nullable ByteBuf remainder;

    private FrameLane remainderLane;

    private boolean discarded;
    private long logBeforeSnapshot; // log bytes written while a snapshot chunk waits

    private int pendingWrites; // not yet accepted by the socket; event loop only
    private long pendingBytes;

    OutboundQueue(Channel channel, NettyOptions options) {
        this.channel = channel;
        this.maxFrameBytes = options.maxFrameBytes();
        control = new FrameLane(channel, options.maxQueuedControlBytes());
        log = new FrameLane(channel, options.maxQueuedLogBytes());
        snapshot = new FrameLane(channel, options.maxQueuedSnapshotBytes());
        remainderLane = log;
        slicesOnDemand = channel.alloc() instanceof BoundedAllocator;
    }

    private FrameLane lane(Lane lane) {
        return switch (lane) {
            case CONTROL -> control;
            case LOG -> log;
            case SNAPSHOT -> snapshot;
        };
    }

    /**
     * Queues an envelope. Thread-safe.
     *
     * @return false if the frame is too large, its lane is full, there is no memory or the
     *     connection is closed
     */
    synchronized boolean offer(Envelope envelope) {
        FrameLane lane = lane(Lane.of(envelope.message()));
        if (discarded || lane.isFull()) {
            return false; // checked before encoding, because thousands of groups may retry
        }
        long size = encoder.measure(envelope);
        if (size - FrameEncoder.HEADER_BYTES > maxFrameBytes) {
            if (oversize.tryAcquire()) {
                TransportLog.LOG.error(
                        "Cannot send a message of {} bytes, above maxFrameBytes {}, "
                                + "on {}. Raise maxFrameBytes on all hosts",
                        size,
                        maxFrameBytes,
                        channel);
            }
            return false;
        }
        return offer(envelope, lane, (int) size);
    }

    private boolean offer(Envelope envelope, FrameLane lane, int size) {
        if (lane == control && extendsLastFrame) {
            int added = size - FrameEncoder.HEADER_BYTES;
            ByteBuf frame = control.reserveInLastFrame(added);
            if (frame != null) {
                encoder.extend(envelope, frame, control.lastFrame());
                return true;
            }
        }
        ByteBuf buffer = lane.reserve(size);
        if (buffer == null) {
            return false;
        }
        encoder.write(envelope, buffer);
        extendsLastFrame |= lane == control;
        return true;
    }

    /**
     * Queues a ping in the control lane, ignoring the lane's limit.
     *
     * @return a position for {@link #isWritten}, or 0 if there is no memory
     */
    synchronized long add(byte[] frame) {
        ByteBuf buffer = control.reserve(frame.length);
        if (buffer == null) {
            return 0;
        }
        buffer.writeBytes(frame);
        extendsLastFrame = false;
        return control.queuedTotal();
    }

    /** Returns whether the socket has accepted the frame that {@link #add} queued. */
    synchronized boolean isWritten(long added) {
        return control.writtenTotal() >= added;
    }

    /** Starts writing the queued frames. Writing continues as the socket accepts them. */
    void flush() {
        boolean any = false;
        while (mayWrite() && writeNext()) {
            any = true;
        }
        if (any) {
            channel.flush();
        }
    }

    private boolean mayWrite() {
        return (pendingWrites < MAX_PENDING_WRITES && pendingBytes < MAX_PENDING_BYTES)
                || (remainder != null && !slicesOnDemand);
    }

    /** Writes the next buffer or slice to the channel. Returns false if nothing is queued. */
    private boolean writeNext() {
        FrameLane lane;
        ByteBuf chunk;
        synchronized (this) {
            lane = remainder == null ? nextLane() : remainderLane;
            chunk = remainder == null ? lane.poll() : remainder;
            if (chunk == null) {
                return false;
            }
            remainder = null;
            if (chunk.readableBytes() > SLICE_BYTES) {
                remainder = chunk;
                remainderLane = lane;
                chunk = chunk.readRetainedSlice(SLICE_BYTES);
            }
            if (lane == snapshot) {
                logBeforeSnapshot = 0;
            } else if (lane == log && !snapshot.isEmpty()) {
                logBeforeSnapshot += chunk.readableBytes();
            }
        }
        writeSlice(lane, chunk);
        return true;
    }

    /** Returns the lane to write next, which is empty only if all lanes are. */
    private FrameLane nextLane() {
        if (!control.isEmpty()) {
            return control;
        }
        boolean isSnapshotsTurn = logBeforeSnapshot >= LOG_BYTES_PER_SNAPSHOT_CHUNK;
        return log.isEmpty() || isSnapshotsTurn && !snapshot.isEmpty() ? snapshot : log;
    }

    /** Releases all queued buffers and rejects further envelopes. */
    synchronized void discard() {
        discarded = true;
        if (remainder != null) {
            remainder.release();
            remainder = null;
        }
        control.discard();
        log.discard();
        snapshot.discard();
    }

    /** Returns the total bytes that the socket has accepted. */
    synchronized long writtenTotal() {
        return control.writtenTotal() + log.writtenTotal() + snapshot.writtenTotal();
    }

    synchronized long queuedBytes() {
        return control.queuedTotal() + log.queuedTotal() + snapshot.queuedTotal() - writtenTotal();
    }

    private void writeSlice(FrameLane lane, ByteBuf slice) {
        int size = slice.readableBytes();
        pendingWrites++;
        pendingBytes += size;
        ChannelFuture write = channel.write(slice);
        closeIfFailed(write); // Netty may defer the listener until after the next write.
        write.addListener(
                done -> {
                    closeIfFailed(write);
                    written(lane, size);
                });
    }

    /** A write that fails for lack of memory leaves the channel open, with a gap in its bytes. */
    private void closeIfFailed(ChannelFuture write) {
        Throwable failure = write.cause();
        if (failure == null) {
            return;
        }
        if (!discarded && failure instanceof OutOfMemoryError) {
            TransportLog.LOG.error(
                    "No memory to write to {}; reconnecting: {}. Raise -XX:MaxDirectMemorySize",
                    PeerConnection.remote(channel),
                    failure.getMessage());
        }
        discard();
        PeerConnection.close(channel);
    }

    private void written(FrameLane lane, int size) {
        pendingWrites--;
        pendingBytes -= size;
        synchronized (this) {
            lane.written(size);
        }
        if (channel.isActive()) {
            flush();
        }
    }
}
