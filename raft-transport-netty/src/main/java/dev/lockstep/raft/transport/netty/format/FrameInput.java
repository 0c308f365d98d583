package dev.lockstep.raft.transport.netty.format;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.lockstep.raft.model.Payload;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * A read position in one frame. Unlike a {@link CodedInputStream}, it can be reused for the next
 * frame. Not thread-safe.
 */
public final class FrameInput {
    private static final VarHandle FIXED64 =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private final byte[] bytes;

    /** Whether the next frame overwrites the array, so that payloads must be copied out of it. */
    private final boolean reused;

    private int position;
    private int limit;
    private int lastTagAt;

    private FrameInput(byte[] bytes, boolean reused) {
        this.bytes = bytes;
        this.reused = reused;
        this.limit = bytes.length;
    }

    /** Reads a frame whose array the decoded payloads share. */
    public static FrameInput of(byte[] frame) {
        return new FrameInput(frame, false);
    }

    /** Creates an input for successive frames. Fill {@link #array}, then call {@link #reset}. */
    public static FrameInput reusable(int capacity) {
        return new FrameInput(new byte[capacity], true);
    }

    public byte[] array() {
        return bytes;
    }

    /** Starts reading the frame in the first {@code size} bytes of the array. */
    public void reset(int size) {
        position = 0;
        limit = size;
    }

    public boolean isAtEnd() {
        return position == limit;
    }

    public void resume(int newPosition, int newLimit) {
        position = newPosition;
        limit = newLimit;
    }

    public int limit() {
        return limit;
    }

    private int remaining() {
        return limit - position;
    }

    /** Returns the next tag, or 0 at the limit. */
    public int readTag() throws IOException {
        if (position == limit) {
            return 0;
        }
        lastTagAt = position;
        int tag = (int) readVarint();
        if (tag >>> 3 == 0) {
            throw new IOException("a field with the number 0");
        }
        return tag;
    }

    long readVarint() throws IOException {
        int at = position;
        long value = 0;
        for (int shift = 0; shift < Long.SIZE && at < limit; shift += 7) {
            byte next = bytes[at++];
            value |= (long) (next & 0x7F) << shift;
            if (next >= 0) {
                position = at;
                return value;
            }
        }
        throw new IOException("a varint that is truncated or longer than ten bytes");
    }

    public long readFixed64() throws IOException {
        require(Long.BYTES);
        long value = (long) FIXED64.get(bytes, position);
        position += Long.BYTES;
        return value;
    }

    public Payload readPayload() throws IOException {
        return keep(viewPayload());
    }

    /** Reads a payload that is valid until the next frame. */
    Payload viewPayload() throws IOException {
        int size = readLength();
        position += size;
        return Payload.wrap(bytes, position - size, size);
    }

    /** Returns a payload that is equal to a view, and stays valid. */
    Payload keep(Payload view) {
        return reused ? Payload.wrap(view.toByteArray()) : view;
    }

    /** Enters a nested message. Returns the outer limit, for {@link #leave}. */
    public int enter() throws IOException {
        int size = readLength();
        int outer = limit;
        limit = position + size;
        return outer;
    }

    /** Skips the rest of a nested message. */
    public void leave(int outerLimit) {
        position = limit;
        limit = outerLimit;
    }

    /**
     * Skips the field whose tag was just read, by protobuf's rules for groups and invalid types. A
     * stray end-group tag is ignored.
     */
    public void skipField() throws IOException {
        position = lastTagAt;
        CodedInputStream rest = rest();
        int tag = rest.readTag();
        if (!isEndGroup(tag)) {
            rest.skipField(tag);
        }
        position += rest.getTotalBytesRead();
    }

    /** Returns the bytes up to the limit for a generated parser, without advancing. */
    public CodedInputStream rest() {
        return CodedInputStream.newInstance(bytes, position, remaining());
    }

    /** Like {@link #rest}, without the stray end-group tags that {@link #skipField} ignores. */
    CodedInputStream restWithoutStrayTags() throws IOException {
        CodedInputStream scan = rest();
        ByteArrayOutputStream kept = null;
        int keptFrom = position;
        while (!scan.isAtEnd()) {
            int tagAt = position + scan.getTotalBytesRead();
            int tag = scan.readTag();
            if (isEndGroup(tag)) {
                kept = kept == null ? new ByteArrayOutputStream() : kept;
                kept.write(bytes, keptFrom, tagAt - keptFrom);
                keptFrom = position + scan.getTotalBytesRead();
            } else {
                scan.skipField(tag);
            }
        }
        if (kept == null) {
            return rest();
        }
        kept.write(bytes, keptFrom, limit - keptFrom);
        return CodedInputStream.newInstance(kept.toByteArray());
    }

    /**
     * Outside a group, some versions of protobuf-java stop at such a tag and others throw. It is
     * never passed to them, so that hosts agree whichever version their applications choose.
     */
    private static boolean isEndGroup(int tag) {
        return WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_END_GROUP;
    }

    /** Returns a view of the bytes up to the limit, which is valid until the next frame. */
    public ByteBuffer view() {
        return ByteBuffer.wrap(bytes, position, remaining());
    }

    private int readLength() throws IOException {
        int size = (int) readVarint();
        require(size);
        return size;
    }

    private void require(int size) throws IOException {
        if (size < 0 || size > remaining()) {
            throw new IOException("a field of " + size + " bytes with " + remaining() + " left");
        }
    }
}
