package dev.lockstep.raft.benchmarks.replication.adapter;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.rocksdb.ExpectedRows;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksMemory;
import dev.lockstep.raft.rocksdb.RocksSettings;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Transaction;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;

/** Puts each command into {@code raft-rocksdb}. */
final class LockstepStore extends RocksStateMachine<Payload, Payload, Payload> {
    private final Counter counter;
    private final StoreKeys keys;
    private final boolean readsOldValue;

    /** The row hash reads the old value too. */
    private final boolean readsRows;

    LockstepStore(Path directory, Counter counter, StoreMode mode) {
        super(RAW, directory, settings(mode));
        this.counter = counter;
        keys = new StoreKeys(mode.keys());
        readsOldValue = mode.reads();
        readsRows = mode != StoreMode.UNHASHED;
    }

    private static RocksSettings settings(StoreMode mode) {
        return switch (mode) {
            case UNHASHED -> RocksSettings.defaults().withoutRowHash();
            case WHOLE -> RocksSettings.defaults().withOption("partition_filters", "false");
            case SLOW, ALONE ->
                    RocksSettings.defaults().withMemory(RocksMemory.ofBytes((16 + 2 * 8) << 20));
            case UPDATE, LARGE, PUT -> RocksSettings.defaults();
        };
    }

    @Override
    protected void expectRows(Payload command, ExpectedRows rows) {
        if (readsRows) {
            rows.add(Payload.wrap(keys.of(command.asByteBuffer())));
        }
    }

    @Override
    protected Payload apply(Payload command, Transaction transaction) {
        ByteBuffer bytes = command.asByteBuffer();
        Payload key = Payload.wrap(keys.of(bytes));
        if (readsOldValue) {
            var unused = transaction.get(key);
        }
        transaction.put(key, command);
        return Payload.of(counter.apply(bytes));
    }

    @Override
    protected Payload read(Payload sequence, ReadView view) {
        Payload key = Payload.wrap(keys.of(sequence.asLong()));
        return Objects.requireNonNull(view.get(key), "a written row is missing");
    }
}
