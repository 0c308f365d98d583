package dev.lockstep.raft.transport.netty.platform;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.util.internal.PlatformDependent;

/**
 * The buffer pool for a JVM with little direct memory. It grows in small chunks, and queued frames
 * move to the heap once a budget is used. Beyond that budget a connection needs direct memory only
 * for the bytes that its socket is reading or writing.
 *
 * <p>The JVM's limit is {@code -XX:MaxDirectMemorySize}, or else the maximum heap size. The pool is
 * used if that is below 512 MiB, and the budget is a third of it less 4 MiB. A frame on the heap is
 * copied to the socket 128 KiB at a time, so a command may be larger than the limit.
 */
public final class BoundedAllocator extends PooledByteBufAllocator {
    private static final long MIB = 1024 * 1024;
    private static final long AMPLE_LIMIT_BYTES = 512 * MIB;
    private static final long SOCKET_RESERVE_BYTES = 4 * MIB;
    private static final int PAGE_BYTES = 8192;

    /** Shared by all hosts, because the limit applies to the whole JVM. */
    public static final ByteBufAllocator SHARED = forLimit(PlatformDependent.maxDirectMemory());

    private final long queueBudgetBytes;

    private BoundedAllocator(long limitBytes) {
        // One arena of each kind and no thread caches, with chunks of 512 KiB or 4 MiB.
        super(true, 1, 1, PAGE_BYTES, limitBytes < 64 * MIB ? 6 : 9, 0, 0, false);
        queueBudgetBytes = limitBytes / 3 - SOCKET_RESERVE_BYTES;
    }

    /** Avoids Netty 4.2's default allocator, which does not pool our buffers on a small heap. */
    public static ByteBufAllocator forLimit(long limitBytes) {
        return limitBytes < AMPLE_LIMIT_BYTES
                ? new BoundedAllocator(limitBytes)
                : SharedPool.INSTANCE;
    }

    /** Allocates a buffer for frames that may wait a long time for their socket. */
    public synchronized ByteBuf queueBuffer(int capacity) {
        return metric().usedDirectMemory() + capacity <= queueBudgetBytes
                ? directBuffer(capacity, capacity)
                : heapBuffer(capacity, capacity);
    }
}
