package dev.lockstep.compatibility;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Row;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.zip.CRC32;

/**
 * A list of names in RocksDB. A command adds a name and responds with its position. It also
 * overwrites and deletes rows of earlier commands, which the running hash must subtract.
 */
final class Rows extends RocksStateMachine<String, String, String> {
    static final String GROUP = "rows";
    static final Codecs<String, String, String> CODECS =
            new Codecs<>(Table.STRING, Table.STRING, Table.STRING);

    /** Makes a checkpoint span several chunks of a transfer. */
    private static final int LARGE_ROW_BYTES = 64 << 10;

    /** The keys start below zero, so that the order depends on how the sign is encoded. */
    private static final long FIRST_KEY = -2;

    private static final Table<Long, String> NAMES = Table.of("names", Table.LONG, Table.STRING);
    private static final Table<String, Long> LAST = Table.of("last", Table.STRING, Table.LONG);
    private static final Table<Payload, Payload> BULK = Table.of("bulk", Table.BYTES, Table.BYTES);

    Rows(Path directory) {
        super(CODECS, directory);
    }

    @Override
    protected String apply(String name, Transaction tx) {
        long position = tx.scan(NAMES).count();
        tx.put(NAMES, FIRST_KEY + position, name);
        tx.scan(LAST).forEach(row -> tx.delete(LAST, row.key()));
        tx.put(LAST, "ü-" + name, position);
        tx.put(Payload.of("raw"), Payload.of(name));
        tx.put(Payload.of("empty-" + name), Payload.of(""));
        byte[] incompressible = new byte[LARGE_ROW_BYTES];
        new Random(position).nextBytes(incompressible);
        tx.put(BULK, Payload.of(position), Payload.wrap(incompressible));
        return Long.toString(position);
    }

    /** Returns the names, the running hash, and a checksum of every stored byte. */
    @Override
    protected String read(String query, ReadView view) {
        CRC32 checksum = new CRC32();
        view.scan(Table.RAW)
                .forEach(
                        row -> {
                            checksum.update(row.key().asByteBuffer());
                            checksum.update(row.value().asByteBuffer());
                        });
        List<String> names = view.scan(NAMES, FIRST_KEY, null).map(Row::value).toList();
        return String.format(
                "names=%s last=%s hash=%x checksum=%x",
                names,
                view.scan(LAST).map(Row::value).toList(),
                stateHash().orElseThrow(),
                checksum.getValue());
    }
}
