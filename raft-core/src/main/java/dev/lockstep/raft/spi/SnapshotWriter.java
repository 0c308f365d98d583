package dev.lockstep.raft.spi;

import static dev.lockstep.raft.spi.SnapshotFormat.END;
import static dev.lockstep.raft.spi.SnapshotFormat.END_BYTES;
import static dev.lockstep.raft.spi.SnapshotFormat.FRAME_HEAD_BYTES;
import static dev.lockstep.raft.spi.SnapshotFormat.HEAD_SIZE_AT;
import static dev.lockstep.raft.spi.SnapshotFormat.MAGIC;
import static dev.lockstep.raft.spi.SnapshotFormat.MAX_FRAME_BYTES;
import static dev.lockstep.raft.spi.SnapshotFormat.VERSION;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.MembershipFormat;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/**
 * Writes one snapshot, consisting of a header, checksummed sections and a trailer, for {@link
 * SnapshotReader} to read. This class is not thread-safe.
 */
public final class SnapshotWriter {
    /** The header's size without the group name and membership. */
    private static final int HEAD_BYTES = 58;

    private final OutputStream target;
    private final SnapshotMeta meta;
    private final CRC32C file = new CRC32C();
    private final CRC32C part = new CRC32C();
    private final byte[] frame = new byte[FRAME_HEAD_BYTES + MAX_FRAME_BYTES + Integer.BYTES];
    private int filled;
    private int section;
    private volatile long written;

    /**
     * Creates a writer and writes the header.
     *
     * @param target receives the bytes in large blocks; the caller syncs and closes it
     */
    public SnapshotWriter(OutputStream target, GroupId group, SnapshotMeta meta)
            throws IOException {
        this.target = target;
        this.meta = meta;
        byte[] name = group.name().getBytes(StandardCharsets.US_ASCII);
        Payload membership = MembershipFormat.encode(meta.membership());
        int flagBytes = meta.withoutCommands() ? 1 : 0;
        ByteBuffer head =
                ByteBuffer.allocate(HEAD_BYTES + name.length + membership.size() + flagBytes);
        head.putLong(MAGIC).putInt(VERSION).putInt(0);
        head.putLong(meta.position().term()).putLong(meta.position().index());
        head.putLong(meta.configurationIndex()).putLong(meta.timestampMillis());
        head.put((byte) (meta.byReference() ? 1 : 0));
        head.put((byte) name.length).put(name).putInt(membership.size());
        membership.writeTo(head);
        if (meta.withoutCommands()) {
            head.put((byte) 1);
        }
        head.putInt(HEAD_SIZE_AT, head.capacity());
        part.update(head.array(), 0, head.position());
        head.putInt((int) part.getValue());
        put(head.array(), head.position());
    }

    /**
     * Ends the current section and returns a stream for the next. Sections must be written in
     * order.
     *
     * @throws IllegalArgumentException if this section or a later one has already been started
     */
    public OutputStream section(SnapshotSection next) throws IOException {
        if (next.code() <= section) {
            throw new IllegalArgumentException("section " + next + " is repeated or out of order");
        }
        flushFrame();
        section = next.code();
        return new SectionStream(next.code());
    }

    /** Returns how many bytes the target has received. Any thread may call this. */
    public long writtenBytes() {
        return written;
    }

    /** Writes the trailer and returns the snapshot's ID. */
    public SnapshotId finish() throws IOException {
        flushFrame();
        section = Integer.MAX_VALUE;
        ByteBuffer end = ByteBuffer.allocate(END_BYTES);
        end.put((byte) END).putLong(written + END_BYTES);
        file.update(end.array(), 0, end.position());
        int checksum = (int) file.getValue();
        end.putInt(checksum);
        target.write(end.array());
        return new SnapshotId(meta.position(), written + END_BYTES, checksum);
    }

    private void flushFrame() throws IOException {
        if (filled == 0) {
            return;
        }
        int end = FRAME_HEAD_BYTES + filled;
        ByteBuffer bytes = ByteBuffer.wrap(frame);
        bytes.put((byte) section).putInt(filled);
        part.reset();
        part.update(frame, 0, end);
        bytes.putInt(end, (int) part.getValue());
        put(frame, end + Integer.BYTES);
        filled = 0;
    }

    private void put(byte[] bytes, int count) throws IOException {
        file.update(bytes, 0, count);
        target.write(bytes, 0, count);
        written = writtenBytes() + count;
    }

    private final class SectionStream extends OutputStream {
        private final int code;

        SectionStream(int code) {
            this.code = code;
        }

        @Override
        public void write(int value) throws IOException {
            reserve();
            frame[FRAME_HEAD_BYTES + filled] = (byte) value;
            filled++;
        }

        @Override
        public void write(byte[] bytes, int from, int count) throws IOException {
            for (int done = 0; done < count; ) {
                reserve();
                int portion = Math.min(count - done, MAX_FRAME_BYTES - filled);
                System.arraycopy(bytes, from + done, frame, FRAME_HEAD_BYTES + filled, portion);
                filled += portion;
                done += portion;
            }
        }

        private void reserve() throws IOException {
            if (code != section) {
                throw new IOException("this section of the snapshot has ended");
            }
            if (filled == MAX_FRAME_BYTES) {
                flushFrame();
            }
        }
    }
}
