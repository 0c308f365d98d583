package dev.lockstep.examples.kv.store;

import dev.lockstep.raft.model.Payload;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Decodes the output of a {@link WireWriter}. Every method throws on truncated input or an invalid
 * length.
 */
final class WireReader {
    private final ByteBuffer in;

    WireReader(Payload bytes) {
        this.in = bytes.asByteBuffer();
    }

    byte readByte() {
        need(1);
        return in.get();
    }

    boolean readBoolean() {
        return readByte() != 0;
    }

    int readInt() {
        need(Integer.BYTES);
        return in.getInt();
    }

    long readLong() {
        need(Long.BYTES);
        return in.getLong();
    }

    /** Reads a byte string as a copy, so that a small value does not retain its whole batch. */
    Payload readBytes() {
        int length = readInt();
        need(length);
        byte[] bytes = new byte[length];
        in.get(bytes);
        return Payload.wrap(bytes);
    }

    /** Reads a length-prefixed byte string without copying. */
    ByteBuffer readSlice() {
        int length = readInt();
        need(length);
        ByteBuffer slice = in.slice(in.position(), length);
        in.position(in.position() + length);
        return slice;
    }

    Key readKey() {
        return Key.of(readBytes());
    }

    /** Reads a count followed by that many elements. */
    <T> List<T> readList(Function<WireReader, T> element) {
        int count = readInt();
        need(count);
        List<T> all = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            all.add(element.apply(this));
        }
        return all;
    }

    private void need(int bytes) {
        if (bytes < 0 || in.remaining() < bytes) {
            throw new BufferUnderflowException();
        }
    }
}
