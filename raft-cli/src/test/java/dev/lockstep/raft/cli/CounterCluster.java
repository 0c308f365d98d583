package dev.lockstep.raft.cli;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.HostExtension;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Real hosts on loopback ports, for groups that add up numbers. */
final class CounterCluster implements AutoCloseable {
    private final HeldPorts ports = new HeldPorts();
    private final String name;
    private final RaftOptions options;
    private final List<String> peers = new ArrayList<>();
    private final Map<String, RaftHost> hosts = new TreeMap<>();

    CounterCluster(String name, RaftOptions options, List<String> nodes) throws IOException {
        this.name = name;
        this.options = options;
        for (String node : nodes) {
            peers.add(ports.next(node));
        }
        ports.letHostsListen();
    }

    /** Starts a host without groups. */
    RaftHost start(String node, Path directory, HostExtension... extensions) throws IOException {
        RaftHost.Builder builder =
                RaftHost.builder()
                        .cluster(name)
                        .node(node)
                        .peers(String.join(",", peers))
                        .options(options)
                        .storage(FileStorage.in(directory).withSegmentBytes(1 << 20))
                        .transport(NettyTransport.plaintext());
        List.of(extensions).forEach(builder::extension);
        hosts.put(node, builder.start());
        return host(node);
    }

    RaftHost host(String node) {
        return hosts.get(node);
    }

    String endpoint(String node) {
        return host(node).extension(AdminServer.class).url().toString();
    }

    @Override
    public void close() throws IOException {
        for (RaftHost host : hosts.values()) {
            host.close();
        }
        ports.close();
    }

    static final class Counter implements StateMachine {
        private long sum;

        @Override
        public Payload apply(Command command) {
            sum += command.payload().asLong();
            return Payload.of(sum);
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(sum);
        }

        @Override
        public SnapshotSource snapshot() {
            long saved = sum;
            return out -> out.writeLong(saved);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            sum = in.readLong();
        }
    }
}
