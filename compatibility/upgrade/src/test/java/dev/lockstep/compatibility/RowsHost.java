package dev.lockstep.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.node.TypedClient;
import dev.lockstep.raft.spi.ReadLevel;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;

/**
 * Hosts the groups of a {@link CatalogHost}, and {@link Rows}. It may use only the API of release
 * 0.5.
 */
final class RowsHost {
    private static final long POLL_NANOS = 5_000_000;

    private final StoreFiles files;
    private final Rows rows;
    private final TypedClient<String, String, String> client;

    private RowsHost(RaftHost host, StoreFiles files, Rows rows) {
        this.files = files;
        this.rows = rows;
        Map.of(
                        CoordinationHost.COUNTER, new CoordinationHost.Counter(),
                        Catalog.GROUP, new Catalog())
                .forEach(host::open);
        client = host.open(Rows.GROUP, rows).typed(Rows.CODECS);
    }

    /** Takes a configuration file, and answers requests on standard input. */
    public static void main(String[] arguments) throws IOException {
        HostConfig config = HostConfig.loader().file(Path.of(arguments[0])).load();
        StoreFiles files = StoreFiles.beside(config.directory());
        try (Rows rows = new Rows(files.root());
                RaftHost host = config.hostBuilder().start();
                Coordination coordination = Coordination.open(host)) {
            var application = new RowsHost(host, files, rows);
            try (ClientServer server = config.clientServer().orElseThrow().start(host)) {
                System.out.println(Program.REPLY + coordination.group().id() + server.address());
                var requests = new BufferedReader(new InputStreamReader(System.in, UTF_8));
                for (String line = requests.readLine(); line != null; line = requests.readLine()) {
                    System.out.println(Program.REPLY + application.answer(line.split(" ", -1)));
                }
            }
        }
    }

    private String answer(String[] words) {
        return switch (words[0]) {
            case "open-session" -> openSession();
            case "add" -> add(words[1], words[2], words[3]);
            case "contents" -> contents();
            case "applied" -> Integer.toString(rows.applied());
            case "miscompute" -> miscompute();
            case "crash-in-download" -> crashInDownload();
            default -> throw new IllegalArgumentException("unknown request " + words[0]);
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

    private String miscompute() {
        rows.miscompute();
        return "armed";
    }

    /** The process ends itself, because a kill from a busy test could come after the download. */
    private String crashInDownload() {
        new Thread(
                        () -> {
                            while (files.resumablePart() == null) {
                                LockSupport.parkNanos(POLL_NANOS);
                            }
                            System.out.println(Program.REPLY + "crashed");
                            Runtime.getRuntime().halt(1);
                        })
                .start();
        return "watching";
    }
}
