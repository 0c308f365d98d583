import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.config.AdminConfig;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.shards.Shards;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** The tour's sharded service: RocksDB shards beside one ordinary group. */
public final class ShardedService {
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
            var shards =
                    Shards.builder("values", 6)
                            .initialHosts(founders)
                            .store(Path.of("/data/stores"), Store::new)
                            .start(host, client::group)
                            .typed(Store.CODECS);
            host.open("settings", founders.stream().map(NodeId::of).toList(), settings);
            new RedisPort(
                            (key, command) -> shards.forKey(key).propose(command),
                            key -> shards.forKey(key).read(key))
                    .accept(listener);
        }
    }

    private static void stop(ClientServer server, RaftHost host) {
        try (host) {
            server.close();
        } catch (Exception e) {
            e.printStackTrace();
        }
    }
}
