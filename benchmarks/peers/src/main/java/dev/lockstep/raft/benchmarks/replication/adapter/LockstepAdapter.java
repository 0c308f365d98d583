package dev.lockstep.raft.benchmarks.replication.adapter;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyOptions;
import dev.lockstep.raft.transport.netty.NettyTransport;
import dev.lockstep.raft.transport.netty.TlsOptions;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Lockstep with one group, file storage and default options. */
final class LockstepAdapter implements Adapter {
    private final Counter counter = new Counter();
    private final RaftGroup group;

    LockstepAdapter(NodeConfig config) throws IOException {
        List<String> peers = config.mapNodes(i -> NodeConfig.name(i) + "=" + config.address(i));
        RaftHost host =
                RaftHost.builder()
                        .cluster(NodeConfig.CLUSTER)
                        .node(NodeConfig.name(config.index()))
                        .peers(String.join(",", peers))
                        .storage(FileStorage.in(config.directory("log")))
                        .transport(transport(config))
                        .start();
        group = host.open("counter", new CounterMachine(counter));
    }

    private static NettyTransport transport(NodeConfig config) {
        var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), config.listenPort());
        NettyOptions options = NettyOptions.defaults().with().bindAddress(address).build();
        String keyStore = config.keyStore();
        if (keyStore == null) {
            return NettyTransport.plaintext(options);
        }
        char[] password = SharedCertificate.PASSWORD.toCharArray();
        return NettyTransport.tls(TlsOptions.pkcs12(Path.of(keyStore), password), options);
    }

    @Override
    public boolean isLeader() {
        return group.status().role() == Role.LEADER;
    }

    @Override
    public CompletableFuture<?> write(byte[] command) {
        return group.propose(Payload.wrap(command));
    }

    @Override
    public CompletableFuture<?> read() {
        return group.read(Payload.EMPTY);
    }

    @Override
    public String digest() {
        return counter.state().toString();
    }

    private record CounterMachine(Counter counter) implements StateMachine {
        @Override
        public Payload apply(Command command) {
            return Payload.of(counter.apply(command.payload().asByteBuffer()));
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(counter.state().count());
        }

        @Override
        public SnapshotSource snapshot() {
            Counter.State state = counter.state();
            return out -> {
                out.writeLong(state.count());
                out.writeLong(state.hash());
            };
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            counter.restore(new Counter.State(in.readLong(), in.readLong()));
        }
    }
}
