package dev.lockstep.raft.testkit.wire;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a later wire format for rolling upgrade tests. As {@code lockstep.proto} permits, every
 * message, nested ones included, ends with one unknown field of each wire type.
 *
 * <p>With mixed versions, each host chooses between this format and the current one at every start.
 * Disk formats need no such test: any addition gets a new format version, which older code refuses
 * with {@code INCOMPATIBLE_VERSION}.
 */
final class NextVersion {
    /** Reserved in the envelope and unused in other messages; has a one-byte tag. */
    private static final int NEAR_FIELD = 15;

    /** Has a two-byte tag. */
    private static final int FAR_FIELD = 1_000;

    private static final int VARINT = 0;
    private static final int FIXED_64 = 1;
    private static final int BYTES = 2;
    private static final int FIXED_32 = 5;
    private static final byte[] TEXT = {1, 2, 3};

    /** The type of a message within a frame. */
    private enum MessageType {
        FRAME,
        ENVELOPE,
        APPEND_ENTRIES,
        FOUNDING_STATE,
        /** A message without nested messages. */
        LEAF;

        /** Returns the type of a field, or null if the field is not a message. */
        @Nullable MessageType in(int field) {
            return switch (this) {
                case FRAME -> field == 4 ? ENVELOPE : null;
                case ENVELOPE ->
                        switch (field) {
                            case 1, 2, 3 -> null;
                            case 6 -> APPEND_ENTRIES;
                            case 20 -> FOUNDING_STATE;
                            default -> LEAF;
                        };
                case APPEND_ENTRIES -> field == 5 || field == 6 ? LEAF : null;
                case FOUNDING_STATE -> field == 2 ? LEAF : null;
                case LEAF -> null;
            };
        }
    }

    private NextVersion() {}

    /** Returns the frame as the later version would send it. */
    static byte[] extended(byte[] frame) {
        return extended(ByteBuffer.wrap(frame), MessageType.FRAME);
    }

    private static byte[] extended(ByteBuffer in, MessageType place) {
        ByteArrayOutputStream out = new ByteArrayOutputStream(in.remaining() + 64);
        while (in.hasRemaining()) {
            long tag = number(in);
            int field = (int) (tag >>> 3);
            MessageType inner = place.in(field);
            number(out, tag);
            if (inner != null) {
                bytes(out, extended(value(in, BYTES), inner));
            } else {
                int type = (int) tag & 7;
                ByteBuffer value = value(in, type);
                if (type == BYTES) {
                    number(out, value.remaining());
                }
                out.write(value.array(), value.arrayOffset(), value.remaining());
            }
        }
        number(out, NEAR_FIELD << 3 | VARINT);
        number(out, -1);
        number(out, FAR_FIELD << 3 | FIXED_64);
        out.write(new byte[Long.BYTES], 0, Long.BYTES);
        number(out, FAR_FIELD + 1 << 3 | BYTES);
        bytes(out, TEXT);
        number(out, FAR_FIELD + 2 << 3 | FIXED_32);
        out.write(new byte[Integer.BYTES], 0, Integer.BYTES);
        return out.toByteArray();
    }

    /** Returns whether a frame has the later version's fields. */
    static boolean isExtended(byte[] frame) {
        ByteBuffer in = ByteBuffer.wrap(frame);
        while (in.hasRemaining()) {
            long tag = number(in);
            if (tag >>> 3 == FAR_FIELD) {
                return true;
            }
            value(in, (int) tag & 7);
        }
        return false;
    }

    /** Consumes a field's value and returns it without its length prefix. */
    private static ByteBuffer value(ByteBuffer in, int type) {
        int begin = in.position();
        int size =
                switch (type) {
                    case VARINT -> {
                        number(in);
                        yield in.position() - begin;
                    }
                    case FIXED_64 -> Long.BYTES;
                    case FIXED_32 -> Integer.BYTES;
                    case BYTES -> {
                        int bytes = (int) number(in);
                        begin = in.position();
                        yield bytes;
                    }
                    default -> throw new IllegalArgumentException("unknown wire type: " + type);
                };
        in.position(begin + size);
        return in.slice(begin, size);
    }

    private static long number(ByteBuffer in) {
        long value = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = in.get();
            value |= (long) (next & 0x7F) << shift;
            if (next >= 0) {
                return value;
            }
        }
    }

    private static void number(ByteArrayOutputStream out, long value) {
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            out.write((int) (rest & 0x7F | 0x80));
            rest >>>= 7;
        }
        out.write((int) rest);
    }

    private static void bytes(ByteArrayOutputStream out, byte[] value) {
        number(out, value.length);
        out.write(value, 0, value.length);
    }
}
