package dev.lockstep.raft.storage.meta;

import java.nio.ByteBuffer;

/**
 * A point in the common history of a log and its snapshot volume. Both store it, so an older copy
 * of either no longer matches the other.
 *
 * @param count the number of changes; 0 while the volume is being set up
 * @param nonce random for each process, to distinguish copies that have reached the same count
 */
public record VolumeStamp(long count, long nonce) {
    static VolumeStamp read(ByteBuffer bytes) {
        return new VolumeStamp(bytes.getLong(), bytes.getLong());
    }

    void writeTo(ByteBuffer bytes) {
        bytes.putLong(count).putLong(nonce);
    }
}
