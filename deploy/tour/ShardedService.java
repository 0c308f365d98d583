import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.config.AdminConfig;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import dev.lockstep.raft.shards.Shards;
import dev.lockstep.raft.shards.TypedShards;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;

/**
 * The tour's own service: RocksDB shards beside one ordinary group. It answers only the Redis
 * commands that writer.sh sends, whose keys and values are ASCII words.
 */
public final class ShardedService {
    private static final Codecs<String, String, String> CODECS =
            new Codecs<>(Table.STRING, Table.STRING, Table.STRING);
    private static final Table<String, String> VALUES =
            Table.of("values", Table.STRING, Table.STRING);

    private final TypedShards<String, String, String> shards;

    private ShardedService(Shards shards) {
        this.shards = shards.typed(CODECS);
    }

    private static final class Store extends RocksStateMachine<String, String, String> {
        Store(Path directory) {
            super(CODECS, directory);
        }

        @Override
        protected String apply(String command, Transaction transaction) {
            String[] keyAndValue = command.split(" ", 2);
            transaction.put(VALUES, keyAndValue[0], keyAndValue[1]);
            return "OK";
        }

        @Override
        protected String read(String key, ReadView view) {
            return view.getOrDefault(VALUES, key, "");
        }
    }

    public static void main(String[] args) throws IOException {
        HostConfig config = HostConfig.loader().environment().load();
        List<String> founders = List.of(System.getenv("RAFT_FOUNDERS").split(","));
        try (Store settings = new Store(Path.of("/data/settings"));
                RaftHost host =
                        config.hostBuilder()
                                .extension(AdminConfig.builder(config).build())
                                .start();
                ClientServer server = config.clientServer().orElseThrow().start(host);
                RaftClient client =
                        HostConfig.loader()
                                .environment()
                                .map(Map.of("client.seeds", server.address()))
                                .loadClient()
                                .build();
                ServerSocket listener = new ServerSocket(6379)) {
            Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(server, host)));
            var service =
                    new ShardedService(
                            Shards.builder("values", 6)
                                    .initialHosts(founders)
                                    .store(Path.of("/data/stores"), Store::new)
                                    .start(host, client::group));
            host.open("settings", founders.stream().map(NodeId::of).toList(), settings);
            while (true) {
                Socket socket = listener.accept();
                new Thread(() -> service.serve(socket)).start();
            }
        }
    }

    private static void stop(ClientServer server, RaftHost host) {
        try (host) {
            server.close();
        } catch (Exception e) {
            e.printStackTrace();
        }
    }

    private void serve(Socket socket) {
        var charset = StandardCharsets.US_ASCII;
        try (socket) {
            var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), charset));
            for (String header = in.readLine(); header != null; header = in.readLine()) {
                List<String> words = new ArrayList<>();
                for (int left = Integer.parseInt(header.substring(1)); left > 0; left--) {
                    in.readLine(); // the word's length
                    words.add(in.readLine());
                }
                String reply = answer(words.get(0), words.subList(1, words.size()));
                socket.getOutputStream().write((reply + "\r\n").getBytes(charset));
            }
        } catch (IOException e) {
            // The writer has timed out, and counts the write as unacknowledged.
        }
    }

    private String answer(String command, List<String> words) {
        try {
            return switch (command) {
                case "set" ->
                        "+" + shards.forKey(words.get(0)).propose(String.join(" ", words)).join();
                case "get" -> "+" + get(words.get(0));
                case "exists" -> get(words.get(0)).isEmpty() ? ":0" : ":1";
                case "mget" ->
                        words.stream()
                                .map(key -> "\r\n+" + get(key))
                                .collect(Collectors.joining("", "*" + words.size(), ""));
                default -> "-ERR unknown command";
            };
        } catch (CompletionException e) {
            return "-ERR " + e.getCause();
        }
    }

    private String get(String key) {
        return shards.forKey(key).read(key).join();
    }
}
