package dev.lockstep.raft.rocksdb.key;

import dev.lockstep.raft.model.Payload;
import java.util.Arrays;

/** Writes the parts of a composite key so that no part is a prefix of another of its kind. */
public final class KeyWriter {
    /** The first byte of an integer is this, plus or minus the number of bytes that follow. */
    static final int ZERO = 0x14;

    static final int END = 0;
    static final int ESCAPE = 1;

    private byte[] bytes = new byte[48];
    private int size;

    /** Returns how many bytes the absolute value needs. */
    static int lengthOf(long value) {
        return (Long.SIZE + 7 - Long.numberOfLeadingZeros(value < 0 ? -value : value)) / 8;
    }

    KeyWriter put(int value) {
        if (size == bytes.length) {
            bytes = Arrays.copyOf(bytes, 2 * size);
        }
        bytes[size++] = (byte) value;
        return this;
    }

    /** Writes the lowest bytes of a value, most significant first. */
    KeyWriter fixed(long value, int length) {
        for (int i = length - 1; i >= 0; i--) {
            put((int) (value >>> (8 * i)));
        }
        return this;
    }

    KeyWriter integer(long value) {
        int length = lengthOf(value);
        return value < 0
                ? put(ZERO - length).fixed(value - 1, length)
                : put(ZERO + length).fixed(value, length);
    }

    void bytes(Payload value) {
        for (int i = 0; i < value.size(); i++) {
            escaped(value.byteAt(i) & 0xff);
        }
        put(END);
    }

    /**
     * Writes UTF-8, and an unpaired surrogate like any other code point. The JDK would replace it,
     * so that keys collide, and an exception would let a client's text halt every replica.
     */
    void text(String value) {
        for (int i = 0; i < value.length(); ) {
            int point = value.codePointAt(i);
            i += Character.charCount(point);
            int following = continuationsOf(point);
            if (following == 0) {
                escaped(point);
            } else {
                put((0xff80 >> following) | (point >> (6 * following)));
                while (--following >= 0) {
                    put(0x80 | ((point >> (6 * following)) & 0x3f));
                }
            }
        }
        put(END);
    }

    /** Returns how many bytes follow the first in the UTF-8 of a code point. */
    static int continuationsOf(int point) {
        return point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
    }

    private void escaped(int value) {
        if (value <= ESCAPE) {
            put(ESCAPE).put(value + 1);
        } else {
            put(value);
        }
    }

    public Payload toPayload() {
        return Payload.wrap(bytes, 0, size);
    }
}
