package dev.lockstep.raft.runtime.checkpoint;

import dev.lockstep.raft.model.Payload;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * A file in a checkpoint's manifest. Independent stores reuse names, so only the SHA-256 identifies
 * it.
 *
 * @param name the relative path, with forward slashes
 * @param checksum the CRC-32C, which detects corruption at a lower cost
 */
record CheckpointFile(String name, long bytes, int checksum, Payload sha256) {
    private static final int SHA_BYTES = 32;

    static MessageDigest newDigest() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JVM has SHA-256", e);
        }
    }

    static CheckpointFile decode(byte[] data) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(data));
        return new CheckpointFile(
                in.readUTF(), in.readLong(), in.readInt(), Payload.wrap(in.readNBytes(SHA_BYTES)));
    }

    byte[] manifestFrame() throws IOException {
        ByteArrayOutputStream data = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(data);
        out.writeUTF(name);
        out.writeLong(bytes);
        out.writeInt(checksum);
        out.write(sha256.toByteArray());
        return Frames.of(Frames.MANIFEST, data.toByteArray());
    }

    /** Returns the frame before a file's contents in a {@code FileSnapshot}. */
    static byte[] openingFrame(String name, long bytes) throws IOException {
        ByteArrayOutputStream data = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(data);
        out.writeByte(1);
        out.writeUTF(name);
        out.writeLong(bytes);
        return Frames.of(Frames.APPLICATION, data.toByteArray());
    }

    byte[] closingFrame() {
        return Frames.of(
                Frames.APPLICATION, ByteBuffer.allocate(Integer.BYTES).putInt(checksum).array());
    }

    /** Returns the size of the frames that hold the contents. */
    long framedBytes() {
        return bytes + (bytes + Frames.DATA_BYTES - 1) / Frames.DATA_BYTES * Frames.OVERHEAD_BYTES;
    }
}
