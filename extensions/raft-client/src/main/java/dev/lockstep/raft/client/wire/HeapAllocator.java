package dev.lockstep.raft.client.wire;

import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledHeapByteBuf;

/**
 * Allocates every buffer on the heap. A NIO socket passes such buffers to the JDK, which copies
 * them through direct memory that belongs to the thread, so a connection holds none. Epoll sockets
 * cannot use this allocator.
 */
public final class HeapAllocator extends AbstractByteBufAllocator {
    public static final HeapAllocator INSTANCE = new HeapAllocator();

    private HeapAllocator() {}

    @Override
    protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
        return new UnpooledHeapByteBuf(this, initialCapacity, maxCapacity);
    }

    @Override
    protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
        return newHeapBuffer(initialCapacity, maxCapacity);
    }

    @Override
    public boolean isDirectBufferPooled() {
        return false;
    }
}
