package dev.lockstep.raft.storage;

import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.storage.format.BatchDirectory;
import dev.lockstep.raft.storage.format.BatchHeader;
import dev.lockstep.raft.storage.format.BatchLocation;
import dev.lockstep.raft.storage.format.Blocks;
import dev.lockstep.raft.storage.format.CorruptDataException;
import dev.lockstep.raft.storage.index.RecordEncoder;
import dev.lockstep.raft.storage.io.FileNames;
import dev.lockstep.raft.storage.meta.IdentityFile;
import dev.lockstep.raft.storage.segment.Segment;
import dev.lockstep.raft.storage.segment.SegmentHeader;
import dev.lockstep.raft.storage.wal.BatchBuffer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.UUID;

/** The directory of a host whose batches a test writes itself, right or wrong, and damages. */
public final class HandmadeLog {
    public static final int BLOCKS = Samples.SMALL_SEGMENT / Blocks.BYTES;

    private final CrashDisk disk = new CrashDisk();
    private final UUID host = Samples.replica("n1", 77).incarnation();
    private Segment segment = Segment.missing(1, host);
    private ByteBuffer echo = ByteBuffer.allocate(0);
    private BatchLocation last = BatchLocation.NONE;
    private long number = 1;
    private int next = 1;

    public HandmadeLog() throws IOException {
        IdentityFile.write(disk, new HostIdentity(Samples.CLUSTER, Samples.NODE, host, 1, 5));
        segment(1);
    }

    public CrashDisk disk() {
        return disk;
    }

    public UUID host() {
        return host;
    }

    /** What comes now goes there. */
    public HandmadeLog segment(long sequence) throws IOException {
        return segment(sequence, host);
    }

    HandmadeLog segment(long sequence, UUID claimedHost) throws IOException {
        SegmentHeader header = new SegmentHeader(sequence, 900 + sequence, BLOCKS, claimedHost);
        Blocks blank = Blocks.direct(BLOCKS);
        header.putInto(blank);
        byte[] bytes = new byte[BLOCKS * Blocks.BYTES];
        blank.first(BLOCKS).get(bytes);
        String name = FileNames.segment(sequence);
        disk.put(name, bytes);
        segment = new Segment(header, disk.open(name));
        next = 1;
        return this;
    }

    /** The next batch says that it has this number. */
    public HandmadeLog number(long claimed) {
        number = claimed;
        return this;
    }

    /**
     * @return its first block
     */
    public int batch(RecordEncoder... records) throws IOException, CorruptDataException {
        BatchBuffer buffer = new BatchBuffer(echo, next);
        for (RecordEncoder record : records) {
            buffer.add(record);
        }
        ByteBuffer sealed = buffer.seal(segment, number, last);
        int count = sealed.remaining() / Blocks.BYTES;
        byte[] bytes = disk.bytes(segment.name());
        sealed.get(bytes, next * Blocks.BYTES, sealed.remaining());
        disk.put(segment.name(), bytes);
        ByteBuffer data = data(bytes, next, count);
        BatchHeader head = BatchHeader.read(data);
        boolean echoed = BatchDirectory.isEchoed(head.directoryBytes());
        echo = echoed ? head.directory(data) : ByteBuffer.allocate(0);
        last = new BatchLocation(segment.sequence(), next);
        number++;
        int first = next;
        next += count;
        return first;
    }

    private static ByteBuffer data(byte[] bytes, int from, int count) {
        Blocks blocks = new Blocks(ByteBuffer.wrap(bytes));
        ByteBuffer data = ByteBuffer.allocate(count * Blocks.DATA_BYTES);
        for (int i = 0; i < count; i++) {
            blocks.dataTo(from + i, data);
        }
        return data.flip();
    }

    /** The block behind the last batch. */
    public int next() {
        return next;
    }

    /** Nothing of what the block held is left, and it isn't blank. */
    public HandmadeLog rot(long sequence, int block) {
        return fill(sequence, block, (byte) 0xff);
    }

    /** The block was never written. */
    public HandmadeLog blank(long sequence, int block) {
        return fill(sequence, block, (byte) 0);
    }

    private HandmadeLog fill(long sequence, int block, byte with) {
        byte[] bytes = disk.bytes(FileNames.segment(sequence));
        Arrays.fill(bytes, block * Blocks.BYTES, (block + 1) * Blocks.BYTES, with);
        disk.put(FileNames.segment(sequence), bytes);
        return this;
    }

    /** Changes a byte of a block's data of the present segment, under a right checksum. */
    public HandmadeLog change(int block, int dataAt) {
        byte[] bytes = disk.bytes(segment.name());
        bytes[block * Blocks.BYTES + Blocks.HEADER_BYTES + dataAt] ^= 1;
        Blocks blocks = new Blocks(ByteBuffer.wrap(bytes));
        blocks.seal(
                block,
                segment.generation(),
                block,
                blocks.following(block),
                blocks.beginsBatch(block));
        disk.put(segment.name(), bytes);
        return this;
    }

    /** Puts a block with a right checksum and nothing in it behind the last batch. */
    public HandmadeLog emptyBlock(int following, boolean beginsBatch) {
        byte[] bytes = disk.bytes(segment.name());
        new Blocks(ByteBuffer.wrap(bytes))
                .seal(next, segment.generation(), next, following, beginsBatch);
        disk.put(segment.name(), bytes);
        next++;
        return this;
    }
}
