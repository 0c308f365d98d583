package dev.lockstep.examples.kv.store;

import org.jspecify.annotations.Nullable;

/**
 * The replicated memory limit. As in Redis, 0 means no limit.
 *
 * @param membersBytes the lowest limit that a member advertises
 * @param overrideBytes the limit from CONFIG SET, which takes precedence, or {@link #AUTO}
 */
public record MemoryLimit(long membersBytes, long overrideBytes) {
    public static final long AUTO = -1;

    static final MemoryLimit NONE = new MemoryLimit(0, AUTO);
    static final String OOM = "OOM command not allowed when used memory > 'maxmemory'.";

    /** The objects around a key and its value, including its place in a snapshot's copy. */
    private static final int ENTRY_BYTES = 184;

    private static final int DEADLINE_BYTES = 64;
    private static final int ARRAY_HEADER_BYTES = 16;
    private static final int G1_REGION_BYTES = 1024 * 1024;

    /** Returns the limit in effect. */
    public long bytes() {
        return overrideBytes == AUTO ? membersBytes : overrideBytes;
    }

    boolean isExceededBy(long usedBytes) {
        return bytes() != 0 && usedBytes > bytes();
    }

    /**
     * Estimates the heap that an entry uses. The results of logged commands depend on the estimate,
     * so it must neither change nor depend on the JVM.
     */
    static long sizeOf(Key key, @Nullable StoredValue stored) {
        if (stored == null) {
            return 0;
        }
        long overhead = (long) ENTRY_BYTES + (stored.isVolatile() ? DEADLINE_BYTES : 0);
        return overhead + sizeOfArray(key.bytes().size()) + sizeOfArray(stored.value().size());
    }

    /**
     * Returns the length of an array in which a value can grow. The estimate ignores spare
     * capacity, so the array takes at most an eighth more heap than the value's estimate. APPEND
     * then copies each byte about ten times, whatever the value's size.
     */
    static int capacityFor(int valueBytes) {
        long estimate = sizeOfArray(valueBytes);
        long allowed = estimate + estimate / 8;
        // The largest whole fraction of a region within the allowance.
        long bytes = Math.max(estimate, G1_REGION_BYTES / Math.ceilDiv(G1_REGION_BYTES, allowed));
        long length = bytes / Long.BYTES * Long.BYTES - ARRAY_HEADER_BYTES;
        return (int) Math.min(length, KvStore.MAX_VALUE_BYTES);
    }

    /** G1 gives a humongous array whole regions, and does not split others between regions. */
    static long sizeOfArray(int length) {
        long bytes = roundUp(ARRAY_HEADER_BYTES + length, Long.BYTES);
        // Every write gets here, and int division is faster than long division.
        return bytes > G1_REGION_BYTES / 2
                ? roundUp(bytes, G1_REGION_BYTES)
                : G1_REGION_BYTES / (G1_REGION_BYTES / (int) bytes);
    }

    private static long roundUp(long bytes, long unit) {
        return (bytes + unit - 1) / unit * unit;
    }

    /** Sets either the override or the members' limit. */
    public record Change(boolean isOverride, long bytes) implements Operation {
        static Change read(WireReader in) {
            return new Change(in.readByte() != 0, in.readLong());
        }

        @Override
        public OperationCode code() {
            return OperationCode.LIMIT_MEMORY;
        }

        @Override
        public int version() {
            return 2;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putByte(isOverride ? 1 : 0).putLong(bytes);
        }

        @Override
        public Reply runOn(Keyspace space) {
            MemoryLimit old = space.limit();
            space.setLimit(
                    isOverride
                            ? new MemoryLimit(old.membersBytes(), bytes)
                            : new MemoryLimit(bytes, old.overrideBytes()));
            return Reply.ok();
        }
    }
}
