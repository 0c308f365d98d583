import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import java.nio.file.Path;

/** The state machine of the tour's services. A command is a key, a space and a value. */
final class Store extends RocksStateMachine<String, String, String> {
    static final Codecs<String, String, String> CODECS =
            new Codecs<>(Table.STRING, Table.STRING, Table.STRING);
    private static final Table<String, String> VALUES =
            Table.of("values", Table.STRING, Table.STRING);

    Store(Path directory) {
        super(CODECS, directory);
    }

    @Override
    protected String apply(String command, Transaction transaction) {
        if (command.equals(System.getenv("FAILING_COMMAND"))) {
            throw new IllegalStateException("a bug that the next release fixes");
        }
        String[] keyAndValue = command.split(" ", 2);
        transaction.put(VALUES, keyAndValue[0], keyAndValue[1]);
        return "OK";
    }

    @Override
    protected String read(String key, ReadView view) {
        return view.getOrDefault(VALUES, key, "");
    }
}
