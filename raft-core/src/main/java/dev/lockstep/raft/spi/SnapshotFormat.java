package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.StorageException;

/**
 * The snapshot format, which is the same on disk and on the wire. Integers are big-endian.
 *
 * <pre>
 *   header  0  8 bytes "LOCKSTSN"
 *           8  u32     format version, 1
 *          12  u32     header length
 *          16  u64     term, u64 index of the last included entry
 *          32  u64     index of the configuration entry, 0 for the initial configuration
 *          40  u64     upper bound on the timestamps of the included entries
 *          48  u8      1 if the application state is held by reference, otherwise 0
 *          49  u8 + n  group name, ASCII
 *              u32 + n membership, in MembershipFormat
 *              u32     CRC-32C of the header before this field
 *   frames     u8      section
 *              u32     data length, 1 to 65536
 *              n       data
 *              u32     CRC-32C of the frame before this field
 *   trailer    u8      0
 *              u64     file length
 *              u32     CRC-32C of the file before this field
 * </pre>
 *
 * <p>A section is the concatenation of its frames. Sections appear in ascending order, and an empty
 * one has no frames. Each frame is verified before any of its bytes are returned.
 */
final class SnapshotFormat {
    static final long MAGIC = 0x4c4f434b5354534eL;
    static final int VERSION = 1;
    static final int HEAD_SIZE_AT = 12;
    static final int HEAD_FIXED_BYTES = 16;
    static final int MAX_HEAD_BYTES = 1 << 20;
    static final int FRAME_HEAD_BYTES = 5;
    static final int MAX_FRAME_BYTES = 1 << 16;
    static final int END = 0;
    static final int END_BYTES = 1 + Long.BYTES + Integer.BYTES;

    private SnapshotFormat() {}

    static StorageException corrupt(String location, String problem) {
        return new StorageException(
                new Fault(
                        Fault.Code.SNAPSHOT_CORRUPT,
                        location
                                + ": "
                                + problem
                                + ". The snapshot was intact when it was published."));
    }
}
