package dev.lockstep.raft.runtime.checkpoint;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.spi.SnapshotSection;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/** The framing of {@code SnapshotFormat}, for access at any offset. */
final class Frames {
    /**
     * The manifest's section. Readers skip it, because its code is lower than any that they know.
     */
    static final byte MANIFEST = -1;

    static final byte APPLICATION = SnapshotSection.APPLICATION.code();
    static final int HEADER_SIZE_AT = 12;
    static final int MAX_HEADER_BYTES = 1 << 20;
    static final int DATA_AT = 5;
    static final int OVERHEAD_BYTES = DATA_AT + Integer.BYTES;
    static final int DATA_BYTES = 1 << 16;
    static final int FULL_BYTES = DATA_BYTES + OVERHEAD_BYTES;
    static final int TRAILER_BYTES = 13;

    /** The polynomial of CRC-32C. The highest bit stands for x^0. */
    private static final int POLYNOMIAL = 0x82f63b78;

    private Frames() {}

    static byte[] of(byte section, byte[] data) {
        ByteBuffer frame = ByteBuffer.allocate(data.length + OVERHEAD_BYTES);
        return seal(frame.put(section).putInt(data.length).put(data)).array();
    }

    /** Fills a buffer with the frame for the data at an offset of a file of the given size. */
    static ByteBuffer read(FileChannel file, long offset, long size, ByteBuffer frame)
            throws IOException {
        int count = (int) Math.min(DATA_BYTES, size - offset);
        frame.clear().put(APPLICATION).putInt(count).limit(DATA_AT + count);
        FileTrees.readFully(file, offset, frame);
        return seal(frame.limit(count + OVERHEAD_BYTES));
    }

    static ByteBuffer data(ByteBuffer frame) {
        return frame.slice(DATA_AT, frame.limit() - OVERHEAD_BYTES);
    }

    private static ByteBuffer seal(ByteBuffer frame) {
        CRC32C checksum = new CRC32C();
        checksum.update(frame.duplicate().flip());
        return frame.putInt((int) checksum.getValue()).flip();
    }

    /** Returns the frame that ends the list of files, followed by the trailer. */
    static byte[] tail(long snapshotBytes, int checksum) {
        byte[] last = of(APPLICATION, new byte[1]);
        return ByteBuffer.allocate(last.length + TRAILER_BYTES)
                .put(last)
                .put((byte) 0)
                .putLong(snapshotBytes)
                .putInt(checksum)
                .array();
    }

    /** Returns the CRC-32C of two adjacent ranges: the first times x^(8n), plus the second. */
    static int concatenate(int first, int second, long secondBytes) {
        int shifted = first;
        int power = Integer.MIN_VALUE >>> Byte.SIZE;
        for (long left = secondBytes; left > 0; left >>= 1) {
            if ((left & 1) != 0) {
                shifted = multiply(shifted, power);
            }
            power = multiply(power, power);
        }
        return shifted ^ second;
    }

    private static int multiply(int a, int b) {
        int product = 0;
        for (int bit = 0; bit < Integer.SIZE; bit++) {
            product = (product >>> 1) ^ ((product & 1) * POLYNOMIAL) ^ (((a >>> bit) & 1) * b);
        }
        return product;
    }

    static StorageException corrupt(Path where, String problem) {
        return new StorageException(
                new Fault(Fault.Code.SNAPSHOT_CORRUPT, where + ": " + problem + "."));
    }
}
