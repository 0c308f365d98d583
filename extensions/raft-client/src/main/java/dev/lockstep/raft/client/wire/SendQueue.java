package dev.lockstep.raft.client.wire;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.util.concurrent.Future;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * Holds a connection's encoded frames on the heap, and gives its channel one slice at a time,
 * because a channel may copy all that it is given into direct memory. Runs on the event loop.
 */
final class SendQueue {
    static final int SLICE_BYTES = 64 << 10;

    private record Entry(ByteBuf frames, IntConsumer meter) {}

    private final Channel channel;
    private final Consumer<Throwable> onFailure;
    private final Queue<Entry> entries = new ArrayDeque<>();
    private boolean sending;
    private boolean awaitsSocket;

    /** Creates a queue. {@code onFailure} must {@link #discard} it. */
    SendQueue(Channel channel, Consumer<Throwable> onFailure) {
        this.channel = channel;
        this.onFailure = onFailure;
    }

    /**
     * Queues frames.
     *
     * @param meter gets the buffer's size now, and its negative once it is sent or discarded
     */
    void add(ByteBuf frames, IntConsumer meter) {
        entries.add(new Entry(frames, meter));
        meter.accept(frames.capacity());
        send();
    }

    /** Drops all that is unsent. */
    void discard() {
        while (!entries.isEmpty()) {
            removeFirst();
        }
    }

    private void removeFirst() {
        Entry first = entries.remove();
        first.meter.accept(-first.frames.capacity());
        first.frames.release();
    }

    private void send() {
        if (sending) {
            return; // the socket took a slice at once, and the loop below continues
        }
        sending = true;
        try {
            while (!awaitsSocket && !entries.isEmpty()) {
                ByteBuf frames = entries.element().frames;
                if (frames.isReadable()) {
                    awaitsSocket = true;
                    int bytes = Math.min(frames.readableBytes(), SLICE_BYTES);
                    var unused =
                            channel.writeAndFlush(frames.readRetainedSlice(bytes))
                                    .addListener(this::written);
                } else {
                    removeFirst();
                }
            }
        } catch (RuntimeException | Error e) {
            onFailure.accept(e);
        } finally {
            sending = false;
        }
    }

    private void written(Future<?> write) {
        if (write.isSuccess()) {
            awaitsSocket = false;
            send();
        } else {
            onFailure.accept(write.cause());
        }
    }
}
