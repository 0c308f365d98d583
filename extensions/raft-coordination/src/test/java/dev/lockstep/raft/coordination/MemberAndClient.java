package dev.lockstep.raft.coordination;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.PublishingStateMachine;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;

/** One real host with coordination and a register, and a remote client of both. */
final class MemberAndClient implements AutoCloseable {
    /** A busy machine must cost no call its answer. */
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    /** One way to reach the host. */
    record Side(String name, Coordination coordination, GroupClient register) {}

    private final RaftCluster cluster =
            RaftCluster.real(1)
                    .options(RaftOptions.defaults().with().proposalTimeout(TIMEOUT).build());
    final RaftHost host = cluster.host(cluster.nodes().get(0));
    private final ClientServer server = startServer();
    private final RaftClient client = newClient();
    final List<Side> sides;

    MemberAndClient() {
        RaftGroup register = host.open("register", new Register());
        register.awaitReady().join();
        Coordination member = Coordination.builder().leaseTtl(TIMEOUT).open(host);
        Coordination remote =
                Coordination.builder()
                        .leaseTtl(TIMEOUT)
                        .connect(client.group(Coordination.DEFAULT_GROUP));
        sides =
                List.of(
                        new Side("member", member, register),
                        new Side("remote", remote, client.group("register")));
    }

    ClientServer startServer() {
        try {
            return ClientServer.builder().listen("127.0.0.1:0").start(host);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    RaftClient newClient() {
        return RaftClient.builder()
                .cluster(host.identity().cluster().value())
                .seeds(server.address())
                .timeout(TIMEOUT)
                .build();
    }

    @Override
    public void close() {
        sides.get(1).coordination().close();
        client.close();
        server.close();
        sides.get(0).coordination().close();
        cluster.close();
    }

    /** Stores and publishes each command. */
    static final class Register implements PublishingStateMachine {
        private long value;

        @Override
        public Payload apply(Command command, EventSink events) {
            value = command.payload().asLong();
            events.publish("value", command.payload());
            return command.payload();
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(value);
        }

        @Override
        public SnapshotSource snapshot() {
            long copy = value;
            return out -> out.writeLong(copy);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            value = in.readLong();
        }
    }
}
