package dev.lockstep.raft.storage;

import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.storage.format.RecordKind;
import dev.lockstep.raft.storage.format.ValueCodec;
import dev.lockstep.raft.storage.index.RecordEncoder;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Describes one intact log record. Immutable.
 *
 * @param file the name of the segment file
 * @param offset the file offset at which the record starts
 * @param batch the number of its batch
 * @param kind the record type, such as {@code ENTRY}
 * @param group the group key, or 0 for none
 * @param term the term field, defined for each kind in {@code docs/internals/disk-format.md}
 * @param index the index field, defined likewise
 * @param bytes the size of the whole record
 * @param checksum the CRC-32C of the record
 * @param body the bytes after the record header
 */
public record StoredRecord(
        String file,
        long offset,
        long batch,
        String kind,
        long group,
        long term,
        long index,
        int bytes,
        int checksum,
        Payload body) {
    private static final int ENTRY_HEAD_BYTES = 1 + Long.BYTES;

    /** Returns the group named in a REPLICA record, or null for other or malformed records. */
    public @Nullable GroupId named() {
        if (!kind.equals(RecordKind.REPLICA.name())) {
            return null;
        }
        try {
            ByteBuffer bytes = body.asByteBuffer();
            skipToName(bytes);
            return GroupId.of(ValueCodec.name(bytes));
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            return null;
        }
    }

    /** Returns whether this record removes a replica, invalidating its earlier records. */
    public boolean isRemoval() {
        return kind.equals(RecordKind.LOST.name()) && term == RecordEncoder.REMOVED;
    }

    /** Returns an entry's payload, or an empty payload for other records. */
    public Payload payload() {
        return kind.equals(RecordKind.ENTRY.name()) && body.size() >= ENTRY_HEAD_BYTES
                ? body.from(ENTRY_HEAD_BYTES)
                : Payload.EMPTY;
    }

    /** Returns a human-readable description of the body. */
    public String says() {
        try {
            ByteBuffer bytes = body.asByteBuffer();
            return switch (RecordKind.valueOf(kind)) {
                case REPLICA -> {
                    String incarnation = "incarnation " + ValueCodec.uuid(bytes);
                    yield incarnation + ", log starts after " + ValueCodec.position(bytes);
                }
                case FOUNDING -> ValueCodec.founding(bytes).toString();
                case HARD_STATE ->
                        "vote "
                                + ValueCodec.vote(bytes)
                                + ", longest promise "
                                + bytes.getLong()
                                + " ns";
                case ENTRY -> entry(bytes);
                case LOST -> isRemoval() ? "removed from this host" : "lost except for its key";
                default -> "";
            };
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            return "its body is malformed (" + e + ")";
        }
    }

    private static String entry(ByteBuffer bytes) {
        int code = bytes.get();
        String time = Instant.ofEpochMilli(bytes.getLong()).toString();
        String name;
        try {
            name = EntryKind.ofCode(code).name();
        } catch (IllegalArgumentException e) {
            name = "kind " + code;
        }
        return name + " of " + time + ", payload " + bytes.remaining() + " bytes";
    }

    private static void skipToName(ByteBuffer bytes) {
        ValueCodec.uuid(bytes);
        ValueCodec.position(bytes);
        int terms = bytes.getInt();
        if (terms < 0 || terms > bytes.remaining() / (2 * Long.BYTES)) {
            throw new BufferUnderflowException();
        }
        bytes.position(bytes.position() + terms * 2 * Long.BYTES + Long.BYTES);
    }
}
