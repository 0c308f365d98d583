package dev.lockstep.raft.transport.netty.platform;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;

/**
 * A buffer pool whose size does not depend on the number of CPUs. Netty's default pool spreads
 * threads over two arenas per CPU, and an arena keeps 4 MiB once it has served a buffer. Every core
 * loop that sends a message would pin one, and so would every client.
 *
 * <p>All other settings are Netty's. Its default pool is used as it is if it has few arenas, or if
 * the application has chosen the number of direct arenas.
 */
public final class SharedPool {
    /** As many as Netty has on two CPUs. */
    private static final int MAX_ARENAS = 4;

    static final PooledByteBufAllocator INSTANCE = create();

    private SharedPool() {}

    /** Returns this pool in place of Netty's default pool, and any other allocator unchanged. */
    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    public static ByteBufAllocator replaceDefault(ByteBufAllocator allocator) {
        return allocator == PooledByteBufAllocator.DEFAULT ? INSTANCE : allocator;
    }

    private static PooledByteBufAllocator create() {
        if (PooledByteBufAllocator.defaultNumDirectArena() <= MAX_ARENAS
                || System.getProperty("io.netty.allocator.numDirectArenas") != null) {
            return PooledByteBufAllocator.DEFAULT;
        }
        int heapArenas = PooledByteBufAllocator.defaultNumHeapArena();
        if (System.getProperty("io.netty.allocator.numHeapArenas") == null) {
            heapArenas = Math.min(heapArenas, MAX_ARENAS);
        }
        return new PooledByteBufAllocator(
                PooledByteBufAllocator.defaultPreferDirect(),
                heapArenas,
                MAX_ARENAS,
                PooledByteBufAllocator.defaultPageSize(),
                PooledByteBufAllocator.defaultMaxOrder(),
                PooledByteBufAllocator.defaultSmallCacheSize(),
                PooledByteBufAllocator.defaultNormalCacheSize(),
                PooledByteBufAllocator.defaultUseCacheForAllThreads());
    }
}
