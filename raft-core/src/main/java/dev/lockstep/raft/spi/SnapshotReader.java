package dev.lockstep.raft.spi;

import static dev.lockstep.raft.spi.SnapshotFormat.END;
import static dev.lockstep.raft.spi.SnapshotFormat.END_BYTES;
import static dev.lockstep.raft.spi.SnapshotFormat.FRAME_HEAD_BYTES;
import static dev.lockstep.raft.spi.SnapshotFormat.HEAD_FIXED_BYTES;
import static dev.lockstep.raft.spi.SnapshotFormat.HEAD_SIZE_AT;
import static dev.lockstep.raft.spi.SnapshotFormat.MAGIC;
import static dev.lockstep.raft.spi.SnapshotFormat.MAX_FRAME_BYTES;
import static dev.lockstep.raft.spi.SnapshotFormat.MAX_HEAD_BYTES;
import static dev.lockstep.raft.spi.SnapshotFormat.VERSION;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.MembershipFormat;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.model.StorageException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads and verifies a snapshot written by {@link SnapshotWriter}. Each frame is verified before
 * its bytes are returned, and {@link #finish} verifies the whole file.
 *
 * <p>Methods throw a {@link StorageException} with {@code SNAPSHOT_CORRUPT} for corruption, or
 * {@code STORAGE_FAILED} for a read error. This class is not thread-safe.
 */
public final class SnapshotReader {
    private final InputStream source;
    private final String location;
    private final CRC32C file = new CRC32C();
    private final CRC32C part = new CRC32C();
    private final GroupId group;
    private final SnapshotMeta meta;
    private final byte[] frame = new byte[FRAME_HEAD_BYTES + MAX_FRAME_BYTES + Integer.BYTES];
    private int frameAt;
    private int frameEnd;

    /** The section of the current frame, or {@link SnapshotFormat#END} after the last frame. */
    private int section;

    private long read;
    private @Nullable SnapshotId id;
    private @Nullable StorageException damage;

    /**
     * Creates a reader and reads the header.
     *
     * @param source the snapshot's bytes; the caller closes the stream
     * @param location describes the source in error messages
     * @throws IOException if the snapshot is unreadable, corrupt or of an unsupported version
     */
    public SnapshotReader(InputStream source, String location) throws IOException {
        this.source = source;
        this.location = location;
        byte[] fixed = new byte[HEAD_FIXED_BYTES];
        fill(fixed, 0, fixed.length);
        int size = ByteBuffer.wrap(fixed).getInt(HEAD_SIZE_AT);
        if (ByteBuffer.wrap(fixed).getLong() != MAGIC
                || size < HEAD_FIXED_BYTES + Integer.BYTES
                || size > MAX_HEAD_BYTES) {
            throw corrupt("it does not start with a snapshot header");
        }
        byte[] head = new byte[size];
        System.arraycopy(fixed, 0, head, 0, fixed.length);
        fill(head, fixed.length, size - fixed.length);
        file.update(head, 0, size);
        part.update(head, 0, size - Integer.BYTES);
        ByteBuffer bytes = ByteBuffer.wrap(head);
        if (bytes.getInt(size - Integer.BYTES) != (int) part.getValue()) {
            throw corrupt("its header fails its checksum");
        }
        int version = bytes.getInt(Long.BYTES);
        if (version != VERSION) {
            throw new StorageException(
                    new Fault(
                            Fault.Code.INCOMPATIBLE_VERSION,
                            location
                                    + " has format version "
                                    + version
                                    + "; this version of Lockstep reads "
                                    + VERSION
                                    + ". Nothing was changed. Open it with the version that wrote it."));
        }
        bytes.position(HEAD_FIXED_BYTES);
        try {
            LogPosition position = new LogPosition(bytes.getLong(), bytes.getLong());
            long configurationIndex = bytes.getLong();
            long timestampMillis = bytes.getLong();
            byte byReference = bytes.get();
            if (byReference != 0 && byReference != 1) {
                throw new IllegalArgumentException("invalid by-reference flag: " + byReference);
            }
            byte[] name = new byte[bytes.get() & 0xff];
            bytes.get(name);
            group = GroupId.of(new String(name, StandardCharsets.US_ASCII));
            int membershipBytes = bytes.getInt();
            if (membershipBytes > bytes.remaining()) { // check before allocating
                throw new BufferUnderflowException();
            }
            byte[] membership = new byte[membershipBytes];
            bytes.get(membership);
            meta =
                    new SnapshotMeta(
                            position,
                            configurationIndex,
                            MembershipFormat.decode(Payload.wrap(membership)),
                            timestampMillis,
                            byReference == 1,
                            bytes.remaining() > Integer.BYTES && bytes.get() == 1);
        } catch (BufferUnderflowException
                | IllegalArgumentException
                | NegativeArraySizeException e) {
            throw corrupt("its header is malformed (" + e + ")");
        }
        nextFrame();
    }

    /**
     * Reads a whole snapshot and verifies its checksums, group and ID.
     *
     * @return the snapshot's metadata
     */
    public static SnapshotMeta check(
            InputStream source, String location, GroupId group, SnapshotId id) throws IOException {
        return new SnapshotReader(source, location).finishAs(group, id);
    }

    /**
     * Verifies and skips approximately the given number of bytes.
     *
     * @return whether the end has been reached
     */
    public boolean readOn(int bytes) throws IOException {
        long until = read + bytes;
        while (section != END && read < until) {
            nextFrame();
        }
        return section == END;
    }

    /**
     * Calls {@link #finish} and verifies that the snapshot has the expected group and ID.
     *
     * @return the snapshot's metadata
     */
    public SnapshotMeta finishAs(GroupId expectedGroup, SnapshotId expected) throws IOException {
        SnapshotId found = finish();
        if (!found.equals(expected) || !group.equals(expectedGroup)) {
            throw corrupt(
                    "it is "
                            + found
                            + " of group "
                            + group
                            + ", not "
                            + expected
                            + " of "
                            + expectedGroup);
        }
        return meta;
    }

    /** Returns the group named in the header. */
    public GroupId group() {
        return group;
    }

    /** Returns the metadata from the header. */
    public SnapshotMeta meta() {
        return meta;
    }

    /**
     * Returns a stream of a section's bytes, which is empty if the section is absent. Sections must
     * be read in order; unread bytes of earlier sections are skipped.
     */
    public InputStream section(SnapshotSection expected) throws IOException {
        while (section != END && section < expected.code()) {
            nextFrame();
        }
        return new SectionStream(expected.code());
    }

    /**
     * Reads the remaining bytes and verifies the whole file.
     *
     * @return the ID computed from the snapshot's contents
     */
    public SnapshotId finish() throws IOException {
        while (section != END) {
            nextFrame();
        }
        if (damage == null && hasMoreBytes()) {
            throw corrupt("unexpected bytes follow its trailer");
        }
        if (damage != null) {
            throw damage;
        }
        if (id == null) {
            throw corrupt("its trailer is missing");
        }
        return id;
    }

    private boolean hasMoreBytes() throws IOException {
        try {
            return source.read() >= 0;
        } catch (IOException e) {
            throw readFailure(e);
        }
    }

    /**
     * Returns the corruption or read error encountered so far, or {@code null}. Check this after
     * passing a section to code that may swallow exceptions.
     */
    public @Nullable StorageException damage() {
        return damage;
    }

    private void nextFrame() throws IOException {
        fill(frame, 0, FRAME_HEAD_BYTES);
        section = frame[0];
        if (section == END) {
            readEnd();
            return;
        }
        int size = ByteBuffer.wrap(frame).getInt(1);
        if (size < 1 || size > MAX_FRAME_BYTES) {
            throw corrupt(
                    "invalid frame length " + size + " at offset " + (read - FRAME_HEAD_BYTES));
        }
        fill(frame, FRAME_HEAD_BYTES, size + Integer.BYTES);
        int end = FRAME_HEAD_BYTES + size;
        part.reset();
        part.update(frame, 0, end);
        if (ByteBuffer.wrap(frame).getInt(end) != (int) part.getValue()) {
            throw corrupt("a frame fails its checksum before offset " + read);
        }
        file.update(frame, 0, end + Integer.BYTES);
        frameAt = FRAME_HEAD_BYTES;
        frameEnd = end;
    }

    private void readEnd() throws IOException {
        fill(frame, FRAME_HEAD_BYTES, END_BYTES - FRAME_HEAD_BYTES);
        frameAt = 0;
        frameEnd = 0;
        ByteBuffer end = ByteBuffer.wrap(frame);
        long bytes = end.getLong(1);
        file.update(frame, 0, END_BYTES - Integer.BYTES);
        int checksum = (int) file.getValue();
        if (bytes != read || end.getInt(END_BYTES - Integer.BYTES) != checksum) {
            throw corrupt("the file fails its checksum");
        }
        id = new SnapshotId(meta.position(), bytes, checksum);
    }

    private void fill(byte[] target, int from, int count) throws IOException {
        if (damage != null) {
            throw damage; // the stream position is unknown after a failure
        }
        int got;
        try {
            got = source.readNBytes(target, from, count);
        } catch (StorageException e) {
            damage = e;
            throw e;
        } catch (IOException e) {
            throw readFailure(e);
        }
        read += got;
        if (got < count) {
            throw corrupt("it is truncated at offset " + read);
        }
    }

    private StorageException corrupt(String problem) {
        StorageException found = SnapshotFormat.corrupt(location, problem);
        damage = found;
        return found;
    }

    private StorageException readFailure(IOException cause) {
        StorageException found =
                new StorageException(
                        new Fault(
                                Fault.Code.STORAGE_FAILED,
                                location
                                        + ": read failed after offset "
                                        + read
                                        + ": "
                                        + cause.getMessage()
                                        + ". The snapshot may be intact and has been kept."),
                        cause);
        damage = found;
        return found;
    }

    private final class SectionStream extends InputStream {
        private final int code;

        SectionStream(int code) {
            this.code = code;
        }

        @Override
        public int read() throws IOException {
            return hasMore() ? frame[frameAt++] & 0xff : -1;
        }

        @Override
        public int read(byte[] target, int from, int count) throws IOException {
            if (count == 0) {
                return 0;
            }
            if (!hasMore()) {
                return -1;
            }
            int portion = Math.min(count, frameEnd - frameAt);
            System.arraycopy(frame, frameAt, target, from, portion);
            frameAt += portion;
            return portion;
        }

        private boolean hasMore() throws IOException {
            while (section == code && frameAt == frameEnd) {
                nextFrame();
            }
            return section == code;
        }
    }
}
