package dev.lockstep.raft.benchmarks.replication.adapter;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import dev.lockstep.raft.spi.StateMachine;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/** Puts each command into {@code raft-rocksdb}, with its defaults. */
final class LockstepStore extends RocksStateMachine<Payload, Payload, Payload> {
    private final Counter counter;

    private LockstepStore(Path directory, Counter counter) {
        super(RAW, directory);
        this.counter = counter;
    }

    /** Hides this class from the caller, which also runs on releases without the module. */
    static StateMachine create(Path directory, Counter counter) {
        return new LockstepStore(directory, counter);
    }

    @Override
    protected Payload apply(Payload command, Transaction transaction) {
        ByteBuffer bytes = command.asByteBuffer();
        transaction.put(Payload.wrap(StoreKeys.of(bytes)), command);
        return Payload.of(counter.apply(bytes));
    }

    @Override
    protected Payload read(Payload key, ReadView view) {
        return view.getOrDefault(Table.RAW, key, Payload.EMPTY);
    }
}
