package dev.lockstep.compatibility.data;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import java.nio.file.Path;
import java.util.Random;
import java.util.zip.CRC32;

/**
 * A list of names in RocksDB. A command adds a name and responds with its position. It also
 * overwrites and deletes rows of earlier commands, which the running hash must subtract.
 */
final class Rows extends RocksStateMachine<String, String, String> {
    static final Codecs<String, String, String> CODECS =
            new Codecs<>(Table.STRING, Table.STRING, Table.STRING);

    private static final Table<Long, String> NAMES = Table.of("names", Table.LONG, Table.STRING);
    private static final Table<String, Long> LAST = Table.of("last", Table.STRING, Table.LONG);
    private static final Table<Payload, Payload> BULK = Table.of("bulk", Table.BYTES, Table.BYTES);

    Rows(Path directory) {
        super(CODECS, directory);
    }

    @Override
    protected String apply(String name, Transaction tx) {
        long position = tx.scan(NAMES).count();
        tx.put(NAMES, position - 2, name); // the order depends on how the sign is encoded
        tx.scan(LAST).forEach(row -> tx.delete(LAST, row.key()));
        tx.put(LAST, "ü-" + name, position);
        tx.put(Payload.of("raw"), Payload.of(name));
        tx.put(Payload.of("empty-" + name), Payload.of(""));
        // A download records its progress every 4 MiB. ZIP compresses these rows; RocksDB cannot.
        byte[] noise = new byte[8 << 10];
        new Random(0).nextBytes(noise);
        for (long row = 0; name.equals("large") && row < 1280; row++) {
            tx.put(BULK, Payload.of(row), Payload.wrap(noise));
        }
        return Long.toString(position);
    }

    /** Returns the names, the running hash, and a checksum of every stored byte. */
    @Override
    protected String read(String query, ReadView view) {
        CRC32 checksum = new CRC32();
        view.scan(Table.RAW)
                .forEach(
                        row -> {
                            checksum.update(row.key().toByteArray());
                            checksum.update(row.value().toByteArray());
                        });
        return String.format(
                "names=%s last=%s hash=%x checksum=%x",
                view.scan(NAMES).map(row -> row.key() + "=" + row.value()).toList(),
                view.scan(LAST).map(row -> row.key() + "=" + row.value()).toList(),
                stateHash().orElseThrow(),
                checksum.getValue());
    }
}
