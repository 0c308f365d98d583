package dev.lockstep.raft.storage;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;

/**
 * The batch that is being filled, laid out in blocks as it will stand on the disk: head, records,
 * zeros, and right-aligned at the end of the last block the directory of the batch before, that of
 * this one, and the foot. Blocks are aligned in memory as they will be in the file, for {@link
 * DirectChannel}.
 */
final class BatchBuffer {
    private static final int FIRST_BLOCKS = 256;

    /** From here on the zeros cost less than to write a page twice. */
    static final int LEAST_PADDED_BYTES = 32 << 10;

    /** A buffer that one large record needed is not kept. */
    private static final int MOST_KEPT_BYTES = 17 << 20;

    /** Two are on their way to the disk at most, while a third one is filled. */
    private static final int MOST_SPARE = 2;

    private static final int UNIT_BYTES = DirectChannel.MOST_UNIT_BYTES;
    private static final int UNIT_BLOCKS = UNIT_BYTES / Blocks.BYTES;

    private ByteBuffer memory = allocate(FIRST_BLOCKS);

    /** Whether a sealed batch lies in that. */
    private boolean isTaken;

    /** What sealed batches lie in that aren't on the disk yet, the oldest first. */
    private final ArrayDeque<ByteBuffer> taken = new ArrayDeque<>(MOST_SPARE);

    private final ArrayDeque<ByteBuffer> spare = new ArrayDeque<>(MOST_SPARE);
    private Blocks blocks;
    private int firstBlock;
    private final ByteBuffer head = ByteBuffer.allocate(BatchHead.BYTES);
    private final BatchDirectory directory;
    private int dataEnd = BatchHead.BYTES;
    private int records;

    /**
     * @param lastDirectory what the first batch repeats of the last one that was recovered
     * @param firstBlock the number of the block where it will begin
     */
    BatchBuffer(ByteBuffer lastDirectory, int firstBlock) {
        this.directory = new BatchDirectory(lastDirectory);
        this.firstBlock = firstBlock;
        this.blocks = blocks();
    }

    boolean isEmpty() {
        return records == 0;
    }

    /** How many bytes it would have if it were sealed now. */
    int bytes() {
        return isEmpty() ? 0 : blocks(dataEnd, directory.bytes()) * Blocks.BYTES;
    }

    /** How many blocks the batch would fill with this record in it. */
    int blocksWith(RecordDraft record) {
        return blocks(dataEnd + record.length(), directory.bytesWith(record));
    }

    /** A directory that the next batch doesn't repeat shares no block with a record. */
    private int blocks(int recordsEnd, int directoryBytes) {
        int ending = directory.echoBytes() + directoryBytes + BatchHead.FOOT_BYTES;
        return BatchDirectory.isEchoed(directoryBytes)
                ? Blocks.needed(recordsEnd + ending)
                : Blocks.needed(recordsEnd) + Blocks.needed(ending);
    }

    /**
     * @return where in the batch's data the record begins
     */
    int add(RecordDraft record) {
        if (isTaken) {
            memory = spare.isEmpty() ? allocate(FIRST_BLOCKS) : spare.pop();
            blocks = blocks();
            isTaken = false;
        }
        reserve(blocksWith(record));
        int at = dataEnd;
        record.writeTo(blocks, at);
        directory.add(record);
        dataEnd += record.length();
        records++;
        return at;
    }

    /**
     * Completes the batch for its place.
     *
     * @return its blocks, to be written there; they stay until {@link #written}. Behind them are
     *     {@link #zerosBehind}
     */
    ByteBuffer seal(Segment segment, long number, BatchPlace previous) {
        int count = wholeUnits(blocks(dataEnd, directory.bytes()), segment);
        int zeros = zerosBehind(firstBlock, count, segment);
        reserve(count + zeros);
        BatchHead batch =
                new BatchHead(
                        count,
                        segment.sequence(),
                        number,
                        previous,
                        records,
                        dataEnd - BatchHead.BYTES,
                        directory.echoBytes(),
                        directory.bytes());
        batch.putTo(head.clear());
        blocks.put(0, head.flip());
        ByteBuffer ending = directory.withFoot(batch);
        int endingAt = count * Blocks.DATA_BYTES - ending.remaining();
        blocks.putZeros(dataEnd, endingAt);
        blocks.put(endingAt, ending);
        for (int i = 0; i < count; i++) {
            blocks.seal(i, segment.generation(), firstBlock + i, count - 1 - i, i == 0);
        }
        for (int i = count; i < count + zeros; i++) {
            blocks.wipe(i);
        }
        taken.addLast(memory);
        isTaken = true;
        return blocks.first(count);
    }

    /**
     * A large batch fills its last unit. The page cache writes whole ones, so a unit that two
     * batches share is written with both, and what goes past the cache must be whole units.
     */
    private int wholeUnits(int count, Segment segment) {
        int end = (firstBlock + count + UNIT_BLOCKS - 1) / UNIT_BLOCKS * UNIT_BLOCKS;
        boolean suits = count * Blocks.BYTES >= LEAST_PADDED_BYTES && end <= segment.blocks();
        return suits ? end - firstBlock : count;
    }

    /**
     * How many blocks of zeros are written with a batch, up to the end of a unit that it is the
     * first to reach. Of one that is written in part the system reads the rest, and a disk that
     * can't do that would fail the log where nothing has been written yet.
     */
    static int zerosBehind(int firstBlock, int count, Segment segment) {
        int end = firstBlock + count;
        boolean isFirst = (end - 1) / UNIT_BLOCKS > (firstBlock - 1) / UNIT_BLOCKS;
        int unitEnd = (end + UNIT_BLOCKS - 1) / UNIT_BLOCKS * UNIT_BLOCKS;
        return isFirst ? Math.min(unitEnd, segment.blocks()) - end : 0;
    }

    /** Begins the next batch, at this block, whether the one before is written or not. */
    void next(int block) {
        directory.next();
        dataEnd = BatchHead.BYTES;
        records = 0;
        beginAt(block);
    }

    /** The oldest sealed batch is on the disk. */
    void written() {
        ByteBuffer free = taken.removeFirst();
        if (free.capacity() <= MOST_KEPT_BYTES && spare.size() < MOST_SPARE) {
            spare.push(free);
        }
    }

    /** Moves the batch, which is empty. */
    void beginAt(int block) {
        assert isEmpty() : "records know where they are";
        firstBlock = block;
        blocks = blocks();
    }

    private void reserve(int count) {
        if (count > blocks.count()) {
            ByteBuffer filled = blocks.first(Math.min(Blocks.needed(dataEnd), blocks.count()));
            memory = allocate(Math.max(count, 2 * blocks.count()));
            blocks = blocks();
            blocks.first(blocks.count()).put(filled);
        }
    }

    /** Memory for so many blocks, wherever in a unit of the file they begin. */
    private static ByteBuffer allocate(int count) {
        int bytes = (count * Blocks.BYTES + UNIT_BYTES - 1) / UNIT_BYTES * UNIT_BYTES + UNIT_BYTES;
        return Buffers.allocate(bytes);
    }

    private Blocks blocks() {
        int from = firstBlock * Blocks.BYTES % UNIT_BYTES;
        return new Blocks(memory.slice(from, memory.capacity() - UNIT_BYTES));
    }
}
