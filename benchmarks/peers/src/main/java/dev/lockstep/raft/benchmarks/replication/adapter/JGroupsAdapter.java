package dev.lockstep.raft.benchmarks.replication.adapter;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jgroups.JChannel;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.FD_SOCK2;
import org.jgroups.protocols.FRAG4;
import org.jgroups.protocols.MERGE3;
import org.jgroups.protocols.MFC;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.TCPPING;
import org.jgroups.protocols.UFC;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.protocols.raft.ELECTION;
import org.jgroups.protocols.raft.FileBasedLog;
import org.jgroups.protocols.raft.NO_DUPES;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.REDIRECT;
import org.jgroups.raft.RaftHandle;
import org.jgroups.raft.StateMachine;
import org.jgroups.util.DefaultSocketFactory;

/** jgroups-raft with a synced file log, over TCP with a static member list, without snapshots. */
final class JGroupsAdapter implements Adapter {
    /** Queries also arrive at {@code apply}. They are shorter than any command. */
    private static final int QUERY_BYTES = 1;

    private final Counter counter = new Counter();
    private final RaftHandle handle;

    JGroupsAdapter(NodeConfig config) throws Exception {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        List<InetSocketAddress> hosts =
                config.mapNodes(i -> new InetSocketAddress(loopback, config.advertisedPort(i)));
        FD_SOCK2 socketDetector = new FD_SOCK2();
        socketDetector.setBindAddress(loopback);
        socketDetector.setOffset(1);
        socketDetector.setPortRange(0);
        // There is no election timer: a change of the group's view starts an election.
        long timeoutMillis = NodeConfig.ELECTION_TIMEOUT_MILLIS;
        JChannel channel =
                new JChannel(
                        transport(config),
                        new TCPPING().initialHosts(hosts).setPortRange(0),
                        new MERGE3().setMinInterval(1_000).setMaxInterval(3_000),
                        socketDetector,
                        new FD_ALL3().setTimeout(timeoutMillis).setInterval(timeoutMillis / 4),
                        new VERIFY_SUSPECT2().setTimeout(timeoutMillis / 2),
                        new NAKACK2().useMcastXmit(false),
                        new UNICAST3(),
                        new STABLE(),
                        new NO_DUPES(),
                        new GMS().printLocalAddress(false).setJoinTimeout(1_000),
                        new UFC(),
                        new MFC(),
                        new FRAG4(),
                        new ELECTION(),
                        raft(config),
                        new REDIRECT());
        channel.name(NodeConfig.name(config.index()));
        handle = new RaftHandle(channel, new CounterMachine(counter));
        channel.connect(NodeConfig.CLUSTER);
    }

    private static TCP transport(NodeConfig config) throws Exception {
        TCP tcp = new TCP();
        tcp.setBindAddress(InetAddress.getLoopbackAddress());
        tcp.setBindPort(config.listenPort());
        tcp.setPortRange(0);
        tcp.tcpNodelay(true); // Nagle's algorithm stalls some writes for 40 ms
        tcp.disableDiagnostics(); // they use multicast
        String keyStore = config.keyStore();
        if (keyStore != null) {
            tcp.setSocketFactory(new DefaultSocketFactory(SharedCertificate.context(keyStore)));
        }
        return tcp;
    }

    private static RAFT raft(NodeConfig config) throws IOException {
        return new RAFT()
                .members(config.mapNodes(NodeConfig::name))
                .raftId(NodeConfig.name(config.index()))
                .logDir(config.directory("log").toString())
                .logClass(FileBasedLog.class.getName())
                .logUseFsync(true)
                .maxLogSize(Long.MAX_VALUE);
    }

    @Override
    public boolean isLeader() {
        return handle.isLeader();
    }

    @Override
    public CompletableFuture<?> write(byte[] command) {
        try {
            return handle.setAsync(command, 0, command.length);
        } catch (Exception e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public CompletableFuture<?> read() {
        try {
            return handle.getAsync(new byte[QUERY_BYTES], 0, QUERY_BYTES);
        } catch (Exception e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public String digest() {
        return counter.state().toString();
    }

    private record CounterMachine(Counter counter) implements StateMachine {
        @Override
        public byte[] apply(byte[] data, int offset, int length, boolean serializeResponse) {
            return Counter.encode(
                    length == QUERY_BYTES
                            ? counter.state().count()
                            : counter.apply(ByteBuffer.wrap(data, offset, length)));
        }

        @Override
        public void readContentFrom(DataInput in) throws IOException {
            counter.restore(new Counter.State(in.readLong(), in.readLong()));
        }

        @Override
        public void writeContentTo(DataOutput out) throws IOException {
            Counter.State state = counter.state();
            out.writeLong(state.count());
            out.writeLong(state.hash());
        }
    }
}
