package dev.lockstep.checks.leaks;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** The long-lived objects of {@link LeakTest}: two hosts, their servers, and clients. */
final class Deployment implements AutoCloseable {
    static final String CLUSTER = "leaks";
    static final Duration SHORT = Duration.ofMillis(5);

    /** No timer of these options fires while the test waits, so one that is left is found. */
    private static final RaftOptions PATIENT =
            RaftOptions.defaults()
                    .with()
                    .electionTimeout(Duration.ofSeconds(3)) // a busy machine stands still at times
                    .proposalTimeout(Duration.ofMinutes(2))
                    .sessionTimeout(Duration.ofHours(1))
                    .build();

    final Path directory;
    final Path backupFile;
    final RaftHost first;
    final RaftHost second;
    final ClientServer server;
    final RaftClient client;
    final RaftClient impatientClient;
    final Coordination local;
    final Coordination remote;

    /** The replicas of group {@code g}. */
    final RaftGroup leader;

    final RaftGroup follower;

    /** A group without a quorum, whose calls time out quickly. */
    final RaftGroup stuck;

    private final List<AutoCloseable> opened = new ArrayList<>();

    /** Publishes an event for each command that names a topic. */
    static final class Publisher implements StateMachine {
        @Override
        public Payload apply(Command command) {
            return Payload.EMPTY;
        }

        @Override
        public Payload apply(Command command, EventSink events) {
            if (command.payload().size() > 0) {
                events.publish(command.payload().asString(), Payload.EMPTY);
            }
            return Payload.EMPTY;
        }

        @Override
        public Payload query(Payload query) {
            return Payload.EMPTY;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }

    Deployment(Path directory) throws IOException {
        this.directory = directory;
        HeldPorts ports = keep(new HeldPorts());
        String[] peers = {ports.next("n1"), ports.next("n2")};
        ports.letHostsListen();
        RaftOptions impatient = RaftOptions.defaults().with().proposalTimeout(SHORT).build();
        first = keep(host("n1", peers).groupOptions("stuck", impatient).start());
        second = keep(host("n2", peers).start());
        RaftGroup one = first.open("g", new Publisher());
        RaftGroup other = second.open("g", new Publisher());
        stuck = first.open("stuck", new Publisher());
        keep(Coordination.open(first));
        local = keep(Coordination.open(second));
        one.awaitReady().join();
        other.awaitReady().join();
        boolean firstLeads = one.awaitLeader().join().equals(NodeId.of("n1"));
        leader = firstLeads ? one : other;
        follower = firstLeads ? other : one;
        second.group(Coordination.DEFAULT_GROUP).awaitReady().join();
        server = keep(serve(first));
        keep(serve(second));
        client = keep(client().build());
        impatientClient = keep(client().timeout(SHORT.multipliedBy(4)).build());
        remote = keep(Coordination.connect(client.group(Coordination.DEFAULT_GROUP)));
        backupFile = directory.resolve("g.backup");
        leader.propose(Payload.EMPTY).join();
        leader.backup().join().saveTo(backupFile, false);
    }

    RaftHost.Builder host(String node, String... peers) {
        return RaftHost.builder()
                .cluster(CLUSTER)
                .node(node)
                .peers(peers)
                .options(PATIENT)
                .storage(FileStorage.in(directory.resolve(node)).withSegmentBytes(4 << 20))
                .transport(NettyTransport.plaintext());
    }

    static ClientServer serve(RaftHost host) throws IOException {
        return ClientServer.builder().listen("127.0.0.1:0").start(host);
    }

    RaftClient.Builder client() {
        return RaftClient.builder()
                .cluster(CLUSTER)
                .seeds(server.address())
                .timeout(PATIENT.proposalTimeout());
    }

    private <T extends AutoCloseable> T keep(T closeable) {
        opened.add(closeable);
        return closeable;
    }

    @Override
    public void close() {
        Collections.reverse(opened);
        for (AutoCloseable each : opened) {
            try {
                each.close();
            } catch (Exception e) {
                throw new AssertionError(e);
            }
        }
    }
}
