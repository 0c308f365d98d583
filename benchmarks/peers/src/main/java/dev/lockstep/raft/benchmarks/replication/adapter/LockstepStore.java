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
    /** What {@link JRaftStore} has when it reads: its cache, and two write buffers of 64 MiB. */
    private static final long PEER_MEMORY_BYTES = (256L + 2 * 64) << 20;

    private final Counter counter;
    private final boolean readsOldValue;

    /** The row hash reads the old value too. */
    private final boolean readsRows;

    LockstepStore(Path directory, Counter counter, StoreMode mode) {
        super(RAW, directory, settings(mode).withMemory(memory(mode)));
        this.counter = counter;
        readsOldValue = mode.reads();
        readsRows = mode != StoreMode.UNHASHED;
    }

    private static RocksMemory memory(StoreMode mode) {
        return switch (mode) {
            case UPDATE, WHOLE -> RocksMemory.ofBytes(PEER_MEMORY_BYTES);
            case CACHED ->
                    RocksMemory.ofBytes(PEER_MEMORY_BYTES / 2).withRowCache(PEER_MEMORY_BYTES / 2);
            case SLOW, ALONE -> RocksMemory.ofBytes((16 + 2 * 8) << 20);
            case PUT, UNHASHED -> RocksMemory.shared();
        };
    }

    private static RocksSettings settings(StoreMode mode) {
        return switch (mode) {
            case UNHASHED -> RocksSettings.defaults().withoutRowHash();
            case WHOLE -> RocksSettings.defaults().withOption("partition_filters", "false");
            default -> RocksSettings.defaults();
        };
    }

    @Override
    protected void expectRows(Payload command, ExpectedRows rows) {
        if (readsRows) {
            rows.add(Payload.wrap(StoreKeys.of(command.asByteBuffer())));
        }
    }

    @Override
    protected Payload apply(Payload command, Transaction transaction) {
        ByteBuffer bytes = command.asByteBuffer();
        Payload key = Payload.wrap(StoreKeys.of(bytes));
        if (readsOldValue) {
            var unused = transaction.get(key);
        }
        transaction.put(key, command);
        return Payload.of(counter.apply(bytes));
    }

    @Override
    protected Payload read(Payload key, ReadView view) {
        return Objects.requireNonNull(view.get(key), "a written row is missing");
    }
}
