package dev.lockstep.examples.kv.value;

import dev.lockstep.raft.model.Payload;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The format of Redis's DUMP and RESTORE for strings: u8 type 0, the string, u16 RDB version and
 * u64 CRC-64/Jones of all preceding bytes, both little-endian.
 *
 * <p>A string is a length and its bytes, a tagged little-endian integer, or the LZF tag, the
 * compressed and original lengths and the compressed bytes. A length is big-endian: 6 bits after
 * the prefix 00, 14 bits after 01, or 32 bits after the byte 0x80.
 */
public final class DumpFormat {
    private static final byte STRING_TYPE = 0;
    private static final short RDB_VERSION = 10;
    private static final int MAX_HEADER_BYTES = 6;
    private static final int FOOTER_BYTES = Short.BYTES + Long.BYTES;
    private static final int LENGTH_14 = 0x40;
    private static final int LENGTH_32 = 0x80;
    private static final int INT_8 = 0xc0;
    private static final int INT_16 = 0xc1;
    private static final int INT_32 = 0xc2;
    private static final int LZF = 0xc3;
    private static final long CRC_POLYNOMIAL = 0x95ac9329ac4bc9b5L;
    private static final long[] CRC_TABLE =
            LongStream.range(0, 256).map(DumpFormat::crcOfByte).toArray();

    private DumpFormat() {}

    /**
     * Serializes a value without compression.
     *
     * @param number the value as an integer, if it is one in canonical form
     */
    public static Payload encode(Payload value, OptionalLong number) {
        ByteBuffer out = ByteBuffer.allocate(MAX_HEADER_BYTES + value.size() + FOOTER_BYTES);
        out.put(STRING_TYPE);
        if (number.isPresent() && number.getAsLong() == (int) number.getAsLong()) {
            putInteger(out, (int) number.getAsLong());
        } else {
            putLength(out, value.size());
            value.writeTo(out);
        }
        out.order(ByteOrder.LITTLE_ENDIAN).putShort(RDB_VERSION);
        out.putLong(crc(out.slice(0, out.position())));
        return Payload.wrap(out.array(), 0, out.position());
    }

    private static void putInteger(ByteBuffer out, int number) {
        if (number == (byte) number) {
            out.put((byte) INT_8).put((byte) number);
        } else if (number == (short) number) {
            out.put((byte) INT_16).putShort(Short.reverseBytes((short) number));
        } else {
            out.put((byte) INT_32).putInt(Integer.reverseBytes(number));
        }
    }

    private static void putLength(ByteBuffer out, int length) {
        if (length < (1 << 6)) {
            out.put((byte) length);
        } else if (length < (1 << 14)) {
            out.putShort((short) ((LENGTH_14 << 8) | length));
        } else {
            out.put((byte) LENGTH_32).putInt(length);
        }
    }

    /** Returns whether the version is supported and the checksum is correct. */
    public static boolean hasValidFooter(Payload dump) {
        ByteBuffer in = dump.asByteBuffer().slice().order(ByteOrder.LITTLE_ENDIAN);
        int checksumAt = dump.size() - Long.BYTES;
        return dump.size() >= FOOTER_BYTES
                && Short.toUnsignedInt(in.getShort(dump.size() - FOOTER_BYTES)) <= RDB_VERSION
                && in.getLong(checksumAt) == crc(in.slice(0, checksumAt));
    }

    /**
     * Returns the value of a dump that has a valid footer, or null if it is malformed, too long or
     * not a string.
     */
    public static @Nullable Payload decode(Payload dump, int maxBytes) {
        ByteBuffer in = dump.asByteBuffer().slice().limit(dump.size() - FOOTER_BYTES);
        try {
            return in.get() == STRING_TYPE ? readString(in, maxBytes) : null;
        } catch (BufferUnderflowException | IndexOutOfBoundsException malformed) {
            return null;
        }
    }

    private static Payload readString(ByteBuffer in, int maxBytes) {
        int tag = in.get() & 0xff;
        return switch (tag) {
            case INT_8 -> Payload.of(Integer.toString(in.get()));
            case INT_16 -> Payload.of(Integer.toString(Short.reverseBytes(in.getShort())));
            case INT_32 -> Payload.of(Integer.toString(Integer.reverseBytes(in.getInt())));
            case LZF -> {
                int compressed = readLength(in.get() & 0xff, in, maxBytes);
                int original = readLength(in.get() & 0xff, in, maxBytes);
                yield decompress(in.slice(in.position(), compressed), original);
            }
            default -> {
                byte[] bytes = new byte[readLength(tag, in, maxBytes)];
                in.get(bytes);
                yield Payload.wrap(bytes);
            }
        };
    }

    private static int readLength(int tag, ByteBuffer in, int max) {
        int length =
                switch (tag >> 6) {
                    case 0 -> tag;
                    case 1 -> ((tag - LENGTH_14) << 8) | (in.get() & 0xff);
                    default -> tag == LENGTH_32 ? in.getInt() : -1;
                };
        return Objects.checkIndex(length, max + 1);
    }

    /**
     * Expands LZF. The top 3 bits of a control byte give the length of a back reference, or are 0
     * before a run of literals.
     */
    private static Payload decompress(ByteBuffer in, int size) {
        byte[] out = new byte[size];
        int at = 0;
        while (at < size || in.hasRemaining()) {
            int control = in.get() & 0xff;
            int length = control >> 5;
            if (length == 0) {
                in.get(out, at, control + 1);
                at += control + 1;
            } else {
                length += 2 + (length == 7 ? in.get() & 0xff : 0);
                int distance = 1 + (((control & 0x1f) << 8) | (in.get() & 0xff));
                for (int end = at + length; at < end; at++) {
                    out[at] = out[at - distance];
                }
            }
        }
        return Payload.wrap(out);
    }

    private static long crc(ByteBuffer bytes) {
        long crc = 0;
        while (bytes.hasRemaining()) {
            crc = CRC_TABLE[((int) crc ^ bytes.get()) & 0xff] ^ (crc >>> 8);
        }
        return crc;
    }

    private static long crcOfByte(long value) {
        long crc = value;
        for (int bit = 0; bit < Byte.SIZE; bit++) {
            crc = (crc >>> 1) ^ ((crc & 1) * CRC_POLYNOMIAL);
        }
        return crc;
    }
}
