package dev.lockstep.raft.transport.netty.format;

import com.google.protobuf.WireFormat;
import dev.lockstep.raft.model.Payload;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * Encodes protobuf fields, given in ascending order. Zeros and empty payloads are omitted, as in
 * proto3.
 *
 * <p>Fields collect in a small array, because writing to a direct buffer is costly per call. When
 * the array is full, its bytes go to the target, or are only counted if there is none. One
 * description of a message therefore measures and writes it, and a small message needs one pass.
 */
public final class FieldWriter {
    public static final int STAGED_BYTES = 2048;

    /** A tag and a varint. */
    private static final int MAX_FIELD_BYTES = 15;

    private static final VarHandle FIXED64 =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle INT =
            MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

    private final byte[] staged = new byte[STAGED_BYTES + MAX_FIELD_BYTES];
    private final ByteBuffer stagedView = ByteBuffer.wrap(staged);
    private int position;

    /** The bytes that have left the array. A sum of payloads may overflow an int. */
    private long flushed;

    private @Nullable ByteBuffer target;

    /** Starts at an offset in the array, without a target. */
    public void stageAt(int offset) {
        position = offset;
        flushed = 0;
    }

    /** Starts writing to a buffer, until {@link #finish}. */
    public void streamTo(ByteBuffer buffer) {
        stageAt(0);
        target = buffer;
    }

    public void finish() {
        flush();
        target = null;
    }

    /** Returns the starting offset plus the bytes added since. */
    public long end() {
        return flushed + position;
    }

    /** Returns whether {@link #staged} holds all that was added. */
    public boolean isStaged() {
        return flushed == 0;
    }

    public byte[] staged() {
        return staged;
    }

    /** Adds a uint64, int64, enum or bool. */
    void varint(int field, long value) {
        if (value != 0) {
            tag(field, WireFormat.WIRETYPE_VARINT);
            number(value);
        }
    }

    void bool(int field, boolean value) {
        varint(field, value ? 1 : 0);
    }

    public void fixed64(int field, long value) {
        if (value != 0) {
            tag(field, WireFormat.WIRETYPE_FIXED64);
            FIXED64.set(staged, position, value);
            position += Long.BYTES;
        }
    }

    void payload(int field, Payload value) {
        if (value.size() != 0) {
            nested(field, value.size());
            raw(value);
        }
    }

    /** Adds the tag and length of a nested message, even an empty one. Its fields follow. */
    public void nested(int field, int size) {
        tag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        number(size);
    }

    /** Adds fields that are already encoded. */
    public void raw(Payload fields) {
        int size = fields.size();
        if (size <= STAGED_BYTES - position) {
            fields.writeTo(stagedView, position, 0, size);
            position += size;
            return;
        }
        flush();
        flushed += size;
        if (target != null) {
            fields.writeTo(target);
        }
    }

    /** Adds four big-endian bytes to the content of a field. */
    void rawInt(int value) {
        if (position > STAGED_BYTES) {
            flush();
        }
        INT.set(staged, position, value);
        position += Integer.BYTES;
    }

    /** Counts a nested message and returns true if its fields need not be added to measure it. */
    boolean countsNested(int field, int size) {
        if (target != null || isStaged()) {
            return false;
        }
        flushed += sizeOfNested(field, size);
        return true;
    }

    public static int sizeOfNested(int field, int size) {
        return (field < 16 ? 1 : 2) + sizeOfVarint(size) + size;
    }

    /** Each byte holds seven bits, so a negative value takes ten bytes. */
    static int sizeOfVarint(long value) {
        return (70 - Long.numberOfLeadingZeros(value | 1)) / 7;
    }

    private void tag(int field, int type) {
        if (position > STAGED_BYTES) {
            flush();
        }
        if (field < 16) {
            staged[position++] = (byte) (field << 3 | type);
        } else {
            number((long) field << 3 | type);
        }
    }

    private void number(long value) {
        long rest = value;
        int at = position;
        while ((rest & ~0x7FL) != 0) {
            staged[at++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        staged[at] = (byte) rest;
        position = at + 1;
    }

    private void flush() {
        if (target != null) {
            target.put(staged, 0, position);
        }
        flushed += position;
        position = 0;
    }
}
