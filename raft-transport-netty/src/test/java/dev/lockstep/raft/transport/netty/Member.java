package dev.lockstep.raft.transport.netty;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import io.netty.handler.ssl.SslProvider;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;

/**
 * A whole host on a real disk and real sockets, as long as it runs, with a replicated counter.
 *
 * @param refusals what its listener heard of refused connections
 * @param searches what it heard of groups that know no leader
 */
record Member(
        String node,
        NettyTransport transport,
        RaftHost host,
        RaftGroup group,
        List<Fault> refusals,
        List<GroupId> searches) {

    /**
     * @param folder of all hosts; each has a directory there
     * @param names tell where everybody is, this host too from now on
     * @param peers with this host in it
     * @param tls null for plaintext
     */
    static Member start(
            Path folder, TestNet names, String node, List<PeerAddress> peers, TlsOptions tls)
            throws IOException {
        return start(folder, names, node, peers, tls, 1);
    }

    /** The same, with so many threads that run cores. */
    static Member start(
            Path folder,
            TestNet names,
            String node,
            List<PeerAddress> peers,
            TlsOptions tls,
            int coreThreads)
            throws IOException {
        return start(
                folder,
                names,
                node,
                peers,
                tls,
                coreThreads,
                (host, machine) -> host.open("counter", machine));
    }

    /** The same, with the group opened in another way. */
    static Member start(
            Path folder,
            TestNet names,
            String node,
            List<PeerAddress> peers,
            TlsOptions tls,
            int coreThreads,
            BiFunction<RaftHost, StateMachine, RaftGroup> opening)
            throws IOException {
        NettyTransport transport =
                new NettyTransport(TestNet.FAST, tls, SslProvider.JDK, names::lookUp);
        List<Fault> refusals = new CopyOnWriteArrayList<>();
        List<GroupId> searches = new CopyOnWriteArrayList<>();
        RaftHost host =
                RaftHost.builder()
                        .cluster("test")
                        .node(node)
                        .peers(peers)
                        .storage(FileStorage.in(folder.resolve(node)))
                        .transport(transport)
                        .coreThreads(coreThreads)
                        .listener(
                                new RaftListener() {
                                    @Override
                                    public void peerRefused(NodeId peer, Fault fault) {
                                        refusals.add(fault);
                                    }

                                    @Override
                                    public void roleChanged(
                                            GroupId group, Role role, long term, NodeId leader) {
                                        if (leader == null) {
                                            searches.add(group);
                                        }
                                    }
                                })
                        .start();
        for (PeerAddress peer : peers) {
            if (peer.node().value().equals(node)) {
                names.name(peer.host().replace(".test", ""), transport.boundAddress());
            }
        }
        RaftGroup group = opening.apply(host, new Counter());
        return new Member(node, transport, host, group, refusals, searches);
    }

    /** Another group, which counts too. */
    RaftGroup open(String name) {
        return host.open(name, new Counter());
    }

    /** Adds to what all have counted, and returns that. */
    long count(long more) {
        return group.propose(Payload.of(more)).join().asLong();
    }

    void close() throws IOException {
        host.close();
    }

    static final class Counter implements StateMachine {
        private long value;

        @Override
        public Payload apply(Command command) {
            value += command.payload().asLong();
            return Payload.of(value);
        }

        @Override
        public Payload query(Payload question) {
            return Payload.of(value);
        }

        @Override
        public SnapshotSource snapshot() {
            long frozen = value;
            return out -> out.writeLong(frozen);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            value = in.readLong();
        }
    }
}
