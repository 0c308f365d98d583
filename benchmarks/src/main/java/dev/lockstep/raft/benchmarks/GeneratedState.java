package dev.lockstep.raft.benchmarks;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A state of any size that takes no memory, so that the heap holds only the library's data. Its
 * blocks are computed from their numbers. A snapshot writes all of them, and a restore checks all.
 * A command of a block's size adds a block, unless it starts with a zero.
 */
final class GeneratedState implements StateMachine {
    static final int BLOCK_BYTES = 64 << 10;

    final AtomicLong blocks = new AtomicLong();
    final AtomicLong commandBytes = new AtomicLong();

    /** The total size of the snapshots written here. */
    final AtomicLong snapshotBytes = new AtomicLong();

    /** The size of the last snapshot that was begun or restored. */
    volatile long lastSnapshotBytes;

    /** The last command in the last snapshot that was begun. */
    volatile long lastSnapshotIndex;

    private long index;

    @Override
    public Payload apply(Command command) {
        Payload payload = command.payload();
        index = command.position().index();
        commandBytes.addAndGet(payload.size());
        if (payload.size() == BLOCK_BYTES && payload.byteAt(0) != 0) {
            blocks.incrementAndGet();
        }
        return Payload.EMPTY;
    }

    @Override
    public Payload query(Payload query) {
        return Payload.of(blocks.get());
    }

    @Override
    public SnapshotSource snapshot() {
        long count = blocks.get();
        long commands = commandBytes.get();
        lastSnapshotIndex = index;
        lastSnapshotBytes = count * BLOCK_BYTES;
        return out -> {
            out.writeLong(count);
            out.writeLong(commands);
            byte[] block = randomBlock();
            for (long i = 0; i < count; i++) {
                ByteBuffer.wrap(block).putLong(i);
                out.write(block);
                snapshotBytes.addAndGet(BLOCK_BYTES);
            }
        };
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        blocks.set(in.readLong());
        commandBytes.set(in.readLong());
        byte[] expected = randomBlock();
        byte[] block = new byte[BLOCK_BYTES];
        for (long i = 0; i < blocks.get(); i++) {
            ByteBuffer.wrap(expected).putLong(i);
            in.readFully(block);
            if (!Arrays.equals(block, expected)) {
                throw new IOException("block " + i + " of the snapshot is wrong");
            }
        }
        lastSnapshotBytes = blocks.get() * BLOCK_BYTES;
    }

    private static byte[] randomBlock() {
        byte[] block = new byte[BLOCK_BYTES];
        new Random(1).nextBytes(block);
        return block;
    }
}
