package dev.lockstep.raft.runtime.backup;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipFormat;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.UUID;

/**
 * The header of a backup. A backup is a single big-endian file, also described in {@code
 * docs/internals/disk-format.md}:
 *
 * <pre>
 *   8 bytes   "LOCKSTBK"
 *   u32       format version, 1
 *   u64       creation time in milliseconds since the epoch
 *   name      cluster, node and group, each as u16 length and bytes
 *   16 bytes  UUID of the group's bootstrap record
 *   u64       the replica's current term
 *   u64, u64  term and index of the last entry
 *   u32 + n   membership at the end of the log, encoded by MembershipFormat
 *   u64       snapshot size in bytes, 0 for none
 *   u64       number of entries
 *             the snapshot file, then the entries, each: u8 kind, u64 term, u64 index,
 *             u64 timestamp, u32 length, payload
 *   u64       file size in bytes
 *   u32       CRC-32C of all preceding bytes
 * </pre>
 *
 * @param createdMillis the creation time
 * @param cluster the source host's cluster
 * @param node the source host
 * @param founding the UUID of the group's bootstrap record
 * @param term the replica's current term
 * @param last the position of the last entry
 * @param membership the membership at the end of the log
 * @param snapshotBytes the snapshot size, or 0 if there is no snapshot
 * @param entries the number of entries
 */
public record BackupHeader(
        long createdMillis,
        ClusterId cluster,
        NodeId node,
        GroupId group,
        UUID founding,
        long term,
        LogPosition last,
        Membership membership,
        long snapshotBytes,
        long entries) {
    static final long MAGIC = 0x4c4f434b5354424bL;
    static final int VERSION = 1;

    /** The size of the trailer after the entries. */
    static final int TRAILER_BYTES = Long.BYTES + Integer.BYTES;

    private static final int MAX_MEMBERSHIP_BYTES = 1 << 20;

    void writeTo(DataOutputStream out) throws IOException {
        out.writeLong(MAGIC);
        out.writeInt(VERSION);
        out.writeLong(createdMillis);
        out.writeUTF(cluster.value());
        out.writeUTF(node.value());
        out.writeUTF(group.name());
        out.writeLong(founding.getMostSignificantBits());
        out.writeLong(founding.getLeastSignificantBits());
        out.writeLong(term);
        out.writeLong(last.term());
        out.writeLong(last.index());
        byte[] members = MembershipFormat.encode(membership).toByteArray();
        out.writeInt(members.length);
        out.write(members);
        out.writeLong(snapshotBytes);
        out.writeLong(entries);
    }

    /** Reads the header of a file whose checksum has already been verified. */
    static BackupHeader readFrom(DataInputStream in) throws IOException {
        long unusedMagic = in.readLong();
        int version = in.readInt();
        if (version != VERSION) {
            throw new IOException(
                    "unsupported backup format version "
                            + version
                            + "; this version of Lockstep reads version "
                            + VERSION);
        }
        return new BackupHeader(
                in.readLong(),
                new ClusterId(in.readUTF()),
                NodeId.of(in.readUTF()),
                GroupId.of(in.readUTF()),
                new UUID(in.readLong(), in.readLong()),
                in.readLong(),
                new LogPosition(in.readLong(), in.readLong()),
                membership(in),
                in.readLong(),
                in.readLong());
    }

    private static Membership membership(DataInputStream in) throws IOException {
        int size = in.readInt();
        if (size < 0 || size > MAX_MEMBERSHIP_BYTES) {
            throw new IOException("the backup is malformed: invalid membership size " + size);
        }
        return MembershipFormat.decode(Payload.wrap(in.readNBytes(size)));
    }
}
