package dev.lockstep.rocks;

import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Transaction;
import dev.lockstep.raft.spi.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Loads RocksDB's native library from the module path, and reads a row after reopening. */
public final class RocksConsumer extends RocksStateMachine<Payload, Payload, Payload> {
    private RocksConsumer(Path directory) {
        super(RAW, directory);
    }

    @Override
    protected Payload apply(Payload key, Transaction transaction) {
        transaction.put(key, key);
        return key;
    }

    @Override
    protected Payload read(Payload key, ReadView view) {
        return view.get(key);
    }

    public static void main(String[] args) throws IOException {
        Payload key = Payload.of("key");
        try (var machine =
                new RocksConsumer(Files.createTempDirectory(Path.of("target"), "store"))) {
            machine.open();
            machine.apply(new Command(new LogPosition(1, 1), 0, key));
            machine.commit(List.of());
            machine.open();
            if (!key.equals(machine.query(key))) {
                throw new AssertionError("the row was lost");
            }
        }
    }
}
