package dev.lockstep.raft.transport.netty;

import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.Lane;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import org.jspecify.annotations.Nullable;

/**
 * What waits for one peer's socket, in a lane for each urgency. The socket is given only a little
 * at a time, and always of the most urgent lane that has something; so a heartbeat waits for about
 * {@link #COMMITTED_BYTES} and one frame, however much of the log is queued. Parts of snapshots go
 * behind the log, but for one after each {@link #LOG_BYTES_PER_SNAPSHOT_CHUNK} of it.
 *
 * <p>What is urgent and leaves together is one frame: thousands of groups have their heartbeats,
 * and the answers to them, at the same moments.
 *
 * <p>All that is queued between two flushes leaves in one system call while that is little. While
 * the socket takes nothing more, the buffers of the lanes go on filling: a slow peer gets fewer,
 * larger writes.
 *
 * <p>Any thread may {@link #offer}; the rest is for the channel's own loop. The lock guards the
 * lanes, and isn't held while the channel writes.
 */
final class OutboundQueue {
    /** With so much given to the channel that the socket hasn't taken, nothing is added. */
    static final int COMMITTED_BYTES = 128 * 1024;

    static final int LOG_BYTES_PER_SNAPSHOT_CHUNK = 4 * 1024 * 1024;

    /**
     * A large frame is given in slices: while the socket takes one after the other, the peer isn't
     * gone.
     */
    private static final int SLICE_BYTES = COMMITTED_BYTES;

    /** Nor with so many writes: small ones wait until they are a larger one. */
    private static final int COMMITTED_WRITES = 4;

    private final Channel channel;
    private final long maxFrameBytes;
    private final FrameEncoder encoder = new FrameEncoder(new MessageFormats());
    private final Seldom oversize = new Seldom();
    private final FrameLane control;
    private final FrameLane log;
    private final FrameLane snapshot;

    /** Set when direct memory is scarce: the channel may copy all that it is given into it. */
    private final boolean slicesOnDemand;

    /** Whether the last urgent frame is one of envelopes, so that it may take more of them. */
    private boolean extendsLastFrame;

    /** The rest of a partly written chunk, which must leave before any other frame. */
    private @Nullable ByteBuf remainder;

    private FrameLane remainderLane;

    private boolean discarded;
    private long logBeforeSnapshot; // bytes of the log that have left while a snapshot waits

    private int writes; // given to the channel, not yet to the socket; in its loop only
    private long committed; // the bytes of those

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
     * Queues an envelope. Any thread may call it.
     *
     * @return false when it is larger than a frame may be, when too much is queued already in its
     *     lane, when there is no memory for it, or when the connection has ended
     */
    synchronized boolean offer(Envelope envelope) {
        FrameLane lane = lane(Lane.of(envelope.message()));
        if (discarded || lane.isFull()) {
            return false; // before any work is put into it: thousands of groups may try
        }
        long size = encoder.measure(envelope);
        if (size - FrameEncoder.HEADER_BYTES > maxFrameBytes) {
            if (oversize.isTime()) {
                PeerConnection.LOG.error(
                        "a message of {} bytes is above maxFrameBytes {} and can't be sent on {}",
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
            ByteBuf frame = control.roomInLastFrame(added);
            if (frame != null) {
                encoder.extend(envelope, frame, control.lastFrame());
                return true;
            }
        }
        ByteBuf room = lane.room(size);
        if (room == null) {
            return false;
        }
        encoder.write(envelope, room);
        extendsLastFrame |= lane == control;
        return true;
    }

    /**
     * Queues a frame among the urgent ones, whatever the bound: it is one that tells whether the
     * peer still reads.
     *
     * @return names it to {@link #hasTaken}; 0 when there is no memory for it
     */
    synchronized long add(byte[] frame) {
        ByteBuf room = control.room(frame.length);
        if (room == null) {
            return 0;
        }
        room.writeBytes(frame);
        extendsLastFrame = false;
        return control.queuedTotal();
    }

    /** Whether the socket has taken the frame that {@link #add} queued. */
    synchronized boolean hasTaken(long added) {
        return control.writtenTotal() >= added;
    }

    /** Lets everything queued leave, now or as soon as the socket takes it. */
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
        return (writes < COMMITTED_WRITES && committed < COMMITTED_BYTES)
                || (remainder != null && !slicesOnDemand);
    }

    /**
     * Gives the channel what has waited longest of the most urgent.
     *
     * @return false when nothing waits
     */
    private boolean writeNext() {
        FrameLane lane;
        ByteBuf chunk;
        synchronized (this) {
            lane = remainder == null ? mostUrgent() : remainderLane;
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
        give(lane, chunk);
        return true;
    }

    /** The one to take from next; an empty one when all are. */
    private FrameLane mostUrgent() {
        if (!control.isEmpty()) {
            return control;
        }
        boolean isSnapshotsTurn = logBeforeSnapshot >= LOG_BYTES_PER_SNAPSHOT_CHUNK;
        return log.isEmpty() || isSnapshotsTurn && !snapshot.isEmpty() ? snapshot : log;
    }

    /** Forgets what the channel doesn't have yet, and takes nothing more. */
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

    /** All bytes that the socket has taken. */
    synchronized long writtenTotal() {
        return control.writtenTotal() + log.writtenTotal() + snapshot.writtenTotal();
    }

    synchronized long queuedBytes() {
        return control.queuedTotal() + log.queuedTotal() + snapshot.queuedTotal() - writtenTotal();
    }

    private void give(FrameLane lane, ByteBuf slice) {
        int size = slice.readableBytes();
        writes++;
        committed += size;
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
            PeerConnection.LOG.error(
                    "No memory to write to {}; reconnecting: {}. Raise -XX:MaxDirectMemorySize",
                    PeerConnection.remote(channel),
                    failure.getMessage());
        }
        discard();
        PeerConnection.close(channel);
    }

    private void written(FrameLane lane, int size) {
        writes--;
        committed -= size;
        synchronized (this) {
            lane.written(size);
        }
        if (channel.isActive()) {
            flush();
        }
    }
}
