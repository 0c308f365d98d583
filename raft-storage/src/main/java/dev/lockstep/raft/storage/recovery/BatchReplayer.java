package dev.lockstep.raft.storage.recovery;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.storage.format.BatchDirectory;
import dev.lockstep.raft.storage.format.BatchHeader;
import dev.lockstep.raft.storage.format.Blocks;
import dev.lockstep.raft.storage.format.CorruptDataException;
import dev.lockstep.raft.storage.format.RecordHeader;
import dev.lockstep.raft.storage.format.RecordKind;
import dev.lockstep.raft.storage.format.RecordLocation;
import dev.lockstep.raft.storage.index.Replicas;
import dev.lockstep.raft.storage.segment.DataLoss;
import dev.lockstep.raft.storage.segment.MissingSegmentDetector;
import dev.lockstep.raft.storage.segment.SalvagedBatch;
import dev.lockstep.raft.storage.segment.Segment;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.NavigableSet;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the records of intact and salvaged batches and passes them to {@link ReplicaRebuilder}.
 */
final class BatchReplayer {
    private final ReplicaRebuilder rebuilder;
    private final CRC32C crc = new CRC32C();
    private final MissingSegmentDetector reserve = new MissingSegmentDetector();

    /**
     * @param firstSegment the first segment of the log; earlier ones were freed
     */
    BatchReplayer(NodeId node, Replicas replicas, long firstSegment) {
        this.rebuilder = new ReplicaRebuilder(node, replicas, firstSegment);
    }

    /** Returns the segments that start with a complete checkpoint. */
    NavigableSet<Long> checkpoints() {
        return rebuilder.checkpoints();
    }

    /** Returns whether a segment provably existed after {@code last}. */
    boolean provesSuccessorOf(Segment last) {
        return reserve.provesSuccessorOf(last.sequence());
    }

    /** Returns whether the log ends within a checkpoint. */
    boolean endsInCheckpoint() {
        return rebuilder.endsInCheckpoint();
    }

    /**
     * Replays an intact batch.
     *
     * @param data all of the batch's data
     * @param atBlock its first block in the segment
     */
    void batch(BatchHeader batch, ByteBuffer data, Segment segment, int atBlock)
            throws CorruptDataException, StorageException {
        try {
            records(batch, data, segment, atBlock * Blocks.DATA_BYTES);
        } catch (BufferUnderflowException
                | IndexOutOfBoundsException
                | IllegalArgumentException e) {
            throw new CorruptDataException("a record of this batch is malformed (" + e + ")");
        }
    }

    private void records(BatchHeader batch, ByteBuffer data, Segment segment, int dataBase)
            throws CorruptDataException, StorageException {
        BatchDirectory.Cursor directory = new BatchDirectory.Cursor(batch.directory(data));
        int end = BatchHeader.BYTES + batch.recordBytes();
        int at = BatchHeader.BYTES;
        int entriesEnd = 0;
        rebuilder.enterSegment(segment.sequence());
        for (int i = 0; i < batch.records(); i++) {
            ByteBuffer record = data.slice(at, end - at);
            RecordHeader head = RecordHeader.read(record);
            if (!head.isSame(directory.next())) {
                throw new CorruptDataException(
                        "record " + (i + 1) + " differs from the batch's directory: " + head);
            }
            if (head.checksum() != checksum(record.limit(head.length()))) {
                throw new CorruptDataException(
                        "record " + (i + 1) + " fails its checksum: " + head);
            }
            rebuilder.record(head, record, RecordLocation.of(segment.sequence(), dataBase + at));
            at += head.length();
            entriesEnd = head.kind() == RecordKind.ENTRY ? at : entriesEnd;
        }
        if (entriesEnd > 0) {
            reserve.entries(segment, Blocks.needed(dataBase + entriesEnd));
        }
        if (at != end || directory.hasNext()) {
            throw new CorruptDataException(
                    "the batch has more than the "
                            + batch.records()
                            + " records that its header counts");
        }
    }

    /**
     * Rebuilds the directory of a corrupt batch from its records.
     *
     * @param number the expected batch number
     * @return null if the range is another batch, holds several, or has a corrupt record
     */
    @Nullable ByteBuffer directoryOf(SalvagedBatch batch, long number) {
        try {
            BatchHeader head = BatchHeader.readWithoutFooter(batch.data());
            ByteBuffer records = batch.bytes(BatchHeader.BYTES, head.recordBytes());
            boolean isAll =
                    head.number() == number
                            && head.segment() == batch.segment().sequence()
                            && head.blocks() == batch.data().limit() / Blocks.DATA_BYTES;
            if (records == null || !isAll) {
                return null;
            }
            BatchDirectory directory = new BatchDirectory(ByteBuffer.allocate(0));
            for (int i = 0; i < head.records(); i++) {
                ByteBuffer record = records.slice();
                RecordHeader reported = RecordHeader.read(record);
                if (reported.checksum() != checksum(record.limit(reported.length()))) {
                    return null;
                }
                directory.add(reported);
                records.position(records.position() + reported.length());
            }
            return records.hasRemaining() ? null : directory.listed();
        } catch (CorruptDataException
                | BufferUnderflowException
                | IndexOutOfBoundsException
                | IllegalArgumentException e) {
            return null;
        }
    }

    /**
     * Replays a corrupt batch with a known directory. Each record is either applied or reported
     * lost.
     *
     * @throws CorruptDataException if a record is inconsistent with the log; earlier records remain
     *     applied
     */
    void salvaged(SalvagedBatch batch, ByteBuffer directory, DataLoss why)
            throws CorruptDataException, StorageException {
        long sequence = batch.segment().sequence();
        int dataBase = batch.from() * Blocks.DATA_BYTES;
        rebuilder.enterSegment(sequence);
        try {
            BatchDirectory.Cursor cursor = new BatchDirectory.Cursor(directory);
            int at = BatchHeader.BYTES;
            while (cursor.hasNext()) {
                RecordHeader head = cursor.next();
                ByteBuffer record = batch.bytes(at, head.length());
                if (record != null && isIntact(head, record)) {
                    rebuilder.record(head, record, RecordLocation.of(sequence, dataBase + at));
                } else {
                    rebuilder.lost(head, why);
                }
                at += head.length();
            }
        } catch (BufferUnderflowException
                | IndexOutOfBoundsException
                | IllegalArgumentException e) {
            throw new CorruptDataException("a record of this batch is malformed (" + e + ")");
        }
    }

    /** Advances the buffer past the record's header. */
    private boolean isIntact(RecordHeader head, ByteBuffer record) throws CorruptDataException {
        return head.isSame(RecordHeader.read(record)) && head.checksum() == checksum(record);
    }

    /**
     * Reports unidentified lost records in a segment. All state is unknown until it is restated.
     */
    void lostUnknown(DataLoss why, Segment segment) {
        rebuilder.enterSegment(segment.sequence());
        rebuilder.lostUnknown(why);
    }

    /** Reports unidentified lost records anywhere before this point. */
    void lostUnknown(DataLoss why) {
        rebuilder.lostUnknown(why);
    }

    /**
     * Finishes the replay. State that is still unknown is lost.
     *
     * @return whether nothing is lost beyond what was already reported
     */
    boolean end(DataLoss beforeFirst) {
        return rebuilder.end(beforeFirst);
    }

    private int checksum(ByteBuffer record) {
        ByteBuffer bytes = record.duplicate().position(0);
        crc.reset();
        crc.update(bytes.limit(RecordHeader.CHECKSUM_AT));
        crc.update(bytes.limit(record.limit()).position(RecordHeader.KIND_AT));
        return (int) crc.getValue();
    }
}
