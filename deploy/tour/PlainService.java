import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.config.AdminConfig;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.rocksdb.Table;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Path;

/** The tour's service with one group. It has no code for bootstrap, growth or rolling updates. */
public final class PlainService {
    public static void main(String[] args) throws IOException {
        HostConfig config = HostConfig.loader().environment().load();
        try (Store store = new Store(Path.of("/data/values"));
                RaftHost host =
                        config.hostBuilder()
                                .extension(AdminConfig.builder(config).build())
                                .start();
                ServerSocket listener = new ServerSocket(6379)) {
            Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(host)));
            var values = host.open("values", store).typed(new Codecs<>(Table.STRING, Table.STRING, Table.STRING));
            new RedisPort((key, command) -> values.propose(command), values::read).accept(listener);
        }
    }

    private static void stop(RaftHost host) {
        try {
            host.close();
        } catch (IOException e) {
            e.printStackTrace();
        }
    }
}
