package dev.lockstep.examples.kv.value;

import dev.lockstep.raft.model.Payload;
import java.nio.ByteBuffer;

/**
 * Reads and replaces bytes and bits of a value. Ranges include both ends, negative indexes count
 * from the end, and bit 0 is the highest bit of the first byte.
 */
public final class Ranges {
    private Ranges() {}

    /** A half-open range within a value. */
    private record Span(int from, int to) {
        static Span clamp(long start, long end, int size) {
            long first = Math.max(0, start < 0 ? start + size : start);
            long last = Math.min(size - 1L, Math.max(0, end < 0 ? end + size : end));
            return first > last || isReversedFromEnd(start, end)
                    ? new Span(0, 0)
                    : new Span((int) first, (int) last + 1);
        }
    }

    /** Returns whether both indexes count from the end and are in descending order. */
    public static boolean isReversedFromEnd(long start, long end) {
        return start < 0 && end < start;
    }

    public static Payload slice(Payload value, long start, long end) {
        Span span = Span.clamp(start, end, value.size());
        byte[] bytes = new byte[span.to() - span.from()];
        value.from(span.from()).asByteBuffer().get(bytes);
        return Payload.wrap(bytes);
    }

    /** Returns a copy with {@code part} at the offset, padded with zeros if necessary. */
    public static Payload overwrite(Payload value, int offset, Payload part) {
        ByteBuffer bytes = ByteBuffer.allocate(Math.max(value.size(), offset + part.size()));
        value.writeTo(bytes);
        part.writeTo(bytes.position(offset));
        return Payload.wrap(bytes.array());
    }

    public static boolean bit(Payload value, long offset) {
        return (byteWithBit(value, offset) & mask(offset)) != 0;
    }

    public static Payload withBit(Payload value, int offset, boolean bit) {
        int old = byteWithBit(value, offset);
        byte[] changed = {(byte) (bit ? old | mask(offset) : old & ~mask(offset))};
        return overwrite(value, offset / Byte.SIZE, Payload.wrap(changed));
    }

    /** Counts the set bits in a range of bits or of bytes. */
    public static int countBits(Payload value, long start, long end, boolean bitIndexes) {
        int unit = bitIndexes ? 1 : Byte.SIZE;
        Span span = Span.clamp(start, end, value.size() * Byte.SIZE / unit);
        int to = span.to() * unit;
        int at = span.from() * unit;
        int count = 0;
        while (at < to) {
            boolean wholeByte = at % Byte.SIZE == 0 && to - at >= Byte.SIZE;
            count += Integer.bitCount(byteWithBit(value, at) & (wholeByte ? 0xff : mask(at)));
            at += wholeByte ? Byte.SIZE : 1;
        }
        return count;
    }

    private static int byteWithBit(Payload value, long offset) {
        long index = offset / Byte.SIZE;
        return index < value.size() ? value.byteAt((int) index) : 0;
    }

    private static int mask(long offset) {
        return 0x80 >> (int) (offset % Byte.SIZE);
    }
}
