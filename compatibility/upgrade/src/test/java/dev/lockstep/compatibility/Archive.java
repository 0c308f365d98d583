package dev.lockstep.compatibility;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import java.nio.file.Path;
import java.util.Random;

/**
 * A few large documents among many small rows, so that no average gives the size of the deleted
 * ones. The command {@code fill} writes all rows, and a number deletes that many documents. Every
 * call responds with the number of intact documents. It may use only the API of release 0.7.
 */
final class Archive extends RocksStateMachine<String, String, String> {
    static final int DOCUMENTS = 100;
    static final int DOCUMENT_BYTES = 64 << 10;

    private static final int SMALL_ROWS = 5000;
    private static final Table<Long, Payload> LARGE = Table.of("large", Table.LONG, Table.BYTES);
    private static final Table<Long, Long> SMALL = Table.of("small", Table.LONG, Table.LONG);

    Archive(Path directory) {
        super(Rows.CODECS, directory);
    }

    @Override
    protected String apply(String command, Transaction tx) {
        if (command.equals("fill")) {
            for (long key = 0; key < SMALL_ROWS; key++) {
                tx.put(SMALL, key, key);
            }
            for (long key = 0; key < DOCUMENTS; key++) {
                tx.put(LARGE, key, document(key));
            }
        } else {
            tx.scan(LARGE)
                    .limit(Long.parseLong(command))
                    .toList()
                    .forEach(row -> tx.delete(LARGE, row.key()));
        }
        return read("", tx);
    }

    private static Payload document(long key) {
        byte[] incompressible = new byte[DOCUMENT_BYTES];
        new Random(key).nextBytes(incompressible);
        return Payload.wrap(incompressible);
    }

    @Override
    protected String read(String query, ReadView view) {
        long intact =
                view.scan(LARGE).filter(row -> row.value().equals(document(row.key()))).count();
        return view.scan(SMALL).count() == SMALL_ROWS ? Long.toString(intact) : "rows are lost";
    }
}
