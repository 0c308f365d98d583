package dev.lockstep.examples.shards;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.shards.Shards;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Hosts in this process, on free loopback ports. In production, each has its own machine. */
final class Hosts implements Closeable {
    private static final String CLUSTER = "site";

    private final Path directory;
    private final Shards.Builder set;
    private final List<String> peers = new ArrayList<>();
    private final List<RaftHost> hosts = new ArrayList<>();
    private final List<ClientServer> servers = new ArrayList<>();

    Hosts(Path directory, Shards.Builder set) {
        this.directory = directory;
        this.set = set;
    }

    /** Starts empty hosts, whose peers are all hosts so far. Returns the set on each of them. */
    List<Shards> start(String... nodes) throws IOException {
        List<ServerSocket> reserved = new ArrayList<>();
        for (String node : nodes) {
            ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
            reserved.add(socket);
            peers.add(node + "=127.0.0.1:" + socket.getLocalPort());
        }
        List<Shards> started = new ArrayList<>();
        for (String node : nodes) {
            reserved.remove(0).close();
            RaftHost host =
                    RaftHost.builder()
                            .cluster(CLUSTER)
                            .node(node)
                            .peers(peers.toArray(String[]::new))
                            .storage(FileStorage.in(directory.resolve(node)))
                            .transport(NettyTransport.plaintext())
                            .start();
            hosts.add(host);
            started.add(set.start(host));
            servers.add(ClientServer.builder().listen("127.0.0.1:0").start(host));
        }
        return started;
    }

    /** Returns a client that is given only the first host, and learns of the others. */
    RaftClient connect() {
        return RaftClient.builder().cluster(CLUSTER).seeds(servers.get(0).address()).build();
    }

    @Override
    public void close() throws IOException {
        servers.forEach(ClientServer::close);
        for (RaftHost host : hosts) {
            host.close();
        }
    }
}
