package dev.lockstep.examples.kv.store;

import dev.lockstep.raft.model.Payload;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** A growable buffer for big-endian numbers and length-prefixed byte strings. */
public final class WireWriter {
    private static final int FIRST_CAPACITY = 64;

    private ByteBuffer buffer = ByteBuffer.allocate(FIRST_CAPACITY);

    public WireWriter putByte(int value) {
        ensureCapacity(1).put((byte) value);
        return this;
    }

    WireWriter putBoolean(boolean value) {
        return putByte(value ? 1 : 0);
    }

    public WireWriter putInt(int value) {
        ensureCapacity(Integer.BYTES).putInt(value);
        return this;
    }

    /** Overwrites the int at {@code position}. */
    void setInt(int position, int value) {
        buffer.putInt(position, value);
    }

    public WireWriter putLong(long value) {
        ensureCapacity(Long.BYTES).putLong(value);
        return this;
    }

    /** Appends the length, then the bytes. */
    public WireWriter putBytes(Payload bytes) {
        bytes.writeTo(ensureCapacity(Integer.BYTES + bytes.size()).putInt(bytes.size()));
        return this;
    }

    /** Appends bytes without a length. */
    WireWriter putRaw(Payload bytes) {
        bytes.writeTo(ensureCapacity(bytes.size()));
        return this;
    }

    /** Appends UTF-8 text without a length. */
    WireWriter putRaw(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        ensureCapacity(bytes.length).put(bytes);
        return this;
    }

    public int size() {
        return buffer.position();
    }

    /** Returns the contents without copying. The writer must not be used afterwards. */
    public Payload toPayload() {
        return Payload.wrap(buffer.array(), 0, buffer.position());
    }

    private ByteBuffer ensureCapacity(int bytes) {
        if (buffer.remaining() < bytes) {
            // The margin keeps the short fields after a value from doubling the buffer.
            long needed = (long) Math.addExact(buffer.position(), bytes) + FIRST_CAPACITY;
            int capacity =
                    (int) Math.min(Math.max(2L * buffer.capacity(), needed), Integer.MAX_VALUE - 8);
            ByteBuffer larger = ByteBuffer.wrap(Arrays.copyOf(buffer.array(), capacity));
            buffer = larger.position(buffer.position());
        }
        return buffer;
    }
}
