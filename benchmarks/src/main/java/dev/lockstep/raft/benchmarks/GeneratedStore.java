package dev.lockstep.raft.benchmarks;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.SplittableRandom;

/**
 * Generates incompressible rows, so that filling the store takes little log. A command with a
 * number writes that block of 1 MiB, and an empty command appends a small row. A query returns how
 * many rows of a block are missing or wrong.
 */
final class GeneratedStore extends RocksStateMachine<Payload, Payload, Payload> {
    private static final int ROW_BYTES = 4096;
    private static final int ROWS_PER_BLOCK = (1 << 20) / ROW_BYTES;
    private static final int SMALL_ROW_BYTES = 256;
    private static final Table<Long, Payload> BLOCKS = Table.of("blocks", Table.LONG, Table.BYTES);
    private static final Table<Long, Payload> SMALL = Table.of("small", Table.LONG, Table.BYTES);

    GeneratedStore(Path directory) {
        super(RAW, directory);
    }

    @Override
    protected Payload apply(Payload command, Transaction transaction) {
        if (command.size() == 0) {
            long key = transaction.entry().position().index();
            transaction.put(SMALL, key, value(key, SMALL_ROW_BYTES));
        } else {
            long first = command.asLong() * ROWS_PER_BLOCK;
            for (long key = first; key < first + ROWS_PER_BLOCK; key++) {
                transaction.put(BLOCKS, key, value(key, ROW_BYTES));
            }
        }
        return Payload.EMPTY;
    }

    @Override
    protected Payload read(Payload block, ReadView view) {
        long first = block.asLong() * ROWS_PER_BLOCK;
        long correct =
                view.scan(BLOCKS, first, first + ROWS_PER_BLOCK)
                        .filter(row -> row.value().equals(value(row.key(), ROW_BYTES)))
                        .count();
        return Payload.of(ROWS_PER_BLOCK - correct);
    }

    private static Payload value(long key, int size) {
        SplittableRandom random = new SplittableRandom(key);
        byte[] value = new byte[size];
        for (ByteBuffer words = ByteBuffer.wrap(value); words.hasRemaining(); ) {
            words.putLong(random.nextLong());
        }
        return Payload.wrap(value);
    }
}
