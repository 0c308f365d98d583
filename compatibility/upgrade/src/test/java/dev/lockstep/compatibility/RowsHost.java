package dev.lockstep.compatibility;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.node.TypedClient;
import dev.lockstep.raft.spi.ReadLevel;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/** Hosts the coordination group, a {@link Counter}, a {@link Catalog} and {@link Rows}. */
final class RowsHost {
    static final int GROUPS = 4;

    private final JobLocks locks;
    private final TypedClient<String, String, String> client;

    private RowsHost(RaftHost host, Coordination coordination, Rows rows) {
        locks = new JobLocks(coordination);
        Map.of(Counter.GROUP, new Counter(), Catalog.GROUP, new Catalog()).forEach(host::open);
        client = host.open(Rows.GROUP, rows).typed(Rows.CODECS);
    }

    /** Takes a configuration file, and answers requests on standard input. */
    public static void main(String[] arguments) throws IOException {
        HostConfig config = HostConfig.loader().file(Path.of(arguments[0])).load();
        try (Rows rows = new Rows(StoreFiles.beside(config.directory()).root());
                RaftHost host = config.hostBuilder().start();
                Coordination coordination = Coordination.open(host)) {
            var application = new RowsHost(host, coordination, rows);
            try (ClientServer server = config.clientServer().orElseThrow().start(host)) {
                Requests.reply(server.address().toString());
                Requests.serve(words -> application.answer(host, words));
            }
        }
    }

    private String answer(RaftHost host, String[] words) {
        return switch (words[0]) {
            case "open-session" -> openSession();
            case "add" -> add(words[1], words[2], words[3]);
            case "contents" -> contents();
            case "ensure-leader" ->
                    host.group(Rows.GROUP).ensureLeader(NodeId.of(words[1])).join().toString();
            default -> Boolean.toString(locks.answer(words[0], words[1]));
        };
    }

    private String openSession() {
        SessionId id = client.group().openSession().join().id();
        return id.index() + " " + id.nonce();
    }

    /** The first call in a session adds the name, and later calls get the stored result. */
    private String add(String name, String index, String nonce) {
        var session = new SessionId(Long.parseLong(index), Long.parseLong(nonce));
        return client.proposeOnce(session, 1, 1, name).join();
    }

    private String contents() {
        client.read("").join(); // waits for every acknowledged command
        return client.read("", ReadLevel.LOCAL).join();
    }
}
