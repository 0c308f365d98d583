package dev.lockstep.raft.transport.netty.platform;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.util.ReferenceCountUtil;

/**
 * Initializes Netty's buffers before an event loop needs them. In Netty 4.2 the first pooled buffer
 * initializes Flight Recorder, which would stall the loop for seconds on a throttled CPU.
 */
final class BufferInitializer {
    private static final int PAGE_BYTES = 8192;

    private static volatile boolean done;

    private BufferInitializer() {}

    /** Works on the calling thread, unless an earlier call has finished. */
    static void run() {
        if (!done) {
            NettyThreadLocals.run(BufferInitializer::useBuffers);
            done = true;
        }
    }

    private static void useBuffers() {
        // A throwaway heap pool with chunks of one page, so that the shared pool reserves nothing.
        var pool = new PooledByteBufAllocator(false, 1, 0, PAGE_BYTES, 0, 0, 0, false);
        // Growing beyond a chunk reaches the events for reallocation and for freeing a chunk too.
        ByteBuf grown = pool.heapBuffer(1).capacity(2 * PAGE_BYTES).writeByte(0);
        ReferenceCountUtil.release(Unpooled.wrappedBuffer(grown, grown.retainedSlice()));
    }
}
