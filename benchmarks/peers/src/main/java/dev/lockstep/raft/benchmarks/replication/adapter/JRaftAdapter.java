package dev.lockstep.raft.benchmarks.replication.adapter;

import com.alipay.remoting.rpc.RpcServer;
import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.ReadOnlyOption;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.impl.BoltRpcServer;
import com.alipay.sofa.jraft.storage.impl.RocksDBLogStorage;
import com.alipay.sofa.jraft.util.RpcFactoryHelper;
import com.alipay.sofa.jraft.util.StorageOptionsFactory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.rocksdb.RocksDBException;

/** SOFAJRaft with its RocksDB log and Bolt transport, without snapshots. */
final class JRaftAdapter implements Adapter {
    private final List<Counter> counters;
    private final List<PeerId> peers;
    private final List<Node> nodes = new ArrayList<>();
    private final List<JRaftStore> stores = new ArrayList<>();
    private final JRaftForwarding forwarding;

    JRaftAdapter(NodeConfig config) throws IOException {
        // Bolt logs to the home directory by default.
        System.setProperty("logging.path", Path.of("logs").toAbsolutePath().toString());
        // Bolt fails requests above the high water mark, which large commands exceed by default.
        System.setProperty("bolt.channel_write_buf_low_water_mark", Integer.toString(8 << 20));
        System.setProperty("bolt.channel_write_buf_high_water_mark", Integer.toString(16 << 20));
        if (config.groups() > 1) {
            // A task that the shared pool rejects stops its group.
            System.setProperty("jraft.closure.threadpool.size.max", "2048");
            // Bolt closes a connection whose own heartbeats take more than a second.
            System.setProperty("bolt.tcp.heartbeat.switch", "false");
        }
        peers = config.mapNodes(i -> new PeerId(NodeConfig.LOOPBACK, config.advertisedPort(i)));
        counters = Counter.perGroup(config);
        if (config.groups() > 1) {
            // Each group has a database, which preallocates a file as large as its write buffer.
            var family = StorageOptionsFactory.getDefaultRocksDBColumnFamilyOptions();
            family.setWriteBufferSize(Math.max(4, 128 / config.groups()) * (1L << 20));
            StorageOptionsFactory.registerRocksDBColumnFamilyOptions(
                    RocksDBLogStorage.class, family);
        }
        RpcFactoryHelper.rpcFactory().ensurePipeline();
        // The default server listens on all interfaces.
        var bolt = new RpcServer(NodeConfig.LOOPBACK, config.listenPort(), true);
        var server = new BoltRpcServer(bolt);
        RaftRpcServerFactory.addRaftRequestProcessors(server);
        forwarding = new JRaftForwarding(bolt, this::write);
        PeerId self = peers.get(config.index());
        for (int group = 0; group < config.groups(); group++) {
            String name = NodeConfig.CLUSTER + group;
            var service = new RaftGroupService(name, self, options(config, group), server, true);
            nodes.add(service.start(group == 0));
        }
    }

    private NodeOptions options(NodeConfig config, int group) throws IOException {
        NodeOptions options = new NodeOptions();
        options.setInitialConf(new Configuration(peers));
        options.setElectionTimeoutMs(config.peerElectionTimeoutMillis());
        options.setLogUri(config.directory("log" + group).toString());
        options.setRaftMetaUri(config.directory("meta" + group).toString());
        options.setDisableCli(true);
        Counter counter = counters.get(group);
        StoreMode mode = config.store();
        if (mode == null) {
            options.setFsm(new CounterMachine(counter));
        } else {
            stores.add(new JRaftStore(config.directory("store" + group), counter, mode));
            options.setFsm(stores.get(group));
        }
        options.getRaftOptions().setSync(true);
        options.getRaftOptions().setSyncMeta(true);
        options.getRaftOptions().setReadOnlyOptions(ReadOnlyOption.ReadOnlySafe);
        if (config.groups() > 1) {
            options.setSharedTimerPool(true);
            options.setSharedElectionTimer(true);
            options.setSharedVoteTimer(true);
            options.setSharedStepDownTimer(true);
            options.setSharedSnapshotTimer(true);
            options.setRpcDefaultTimeout(config.peerElectionTimeoutMillis());
            // The default rings of 256 groups would fill the heap.
            options.getRaftOptions().setDisruptorBufferSize(1_024);
        }
        return options;
    }

    @Override
    public boolean isLeader() {
        return leads(0);
    }

    @Override
    public boolean leads(int group) {
        return nodes.get(group).isLeader();
    }

    @Override
    public void transferLeadership(int group, int node) {
        nodes.get(group).transferLeadershipTo(peers.get(node));
    }

    @Override
    public CompletableFuture<?> write(byte[] command) {
        return write(0, command);
    }

    @Override
    public CompletableFuture<?> write(int group, byte[] command) {
        var result = new CompletableFuture<Long>();
        nodes.get(group)
                .apply(
                        new Task(
                                ByteBuffer.wrap(command),
                                status -> respond(group, result, status)));
        return result;
    }

    @Override
    public CompletableFuture<?> forward(byte[] command) throws InterruptedException {
        return forwarding.send(nodes.get(0).getLeaderId(), command);
    }

    @Override
    public CompletableFuture<?> read() {
        var response = new CompletableFuture<Long>();
        nodes.get(0)
                .readIndex(
                        new byte[0],
                        new ReadIndexClosure() {
                            @Override
                            public void run(Status status, long index, byte[] context) {
                                respond(0, response, status);
                            }
                        });
        return response;
    }

    @Override
    public CompletableFuture<?> readRow(long sequence) {
        var response = new CompletableFuture<byte[]>();
        ReadIndexClosure lookUp =
                new ReadIndexClosure() {
                    @Override
                    public void run(Status status, long index, byte[] context) {
                        try {
                            if (!status.isOk()) {
                                throw new IOException(status.toString());
                            }
                            response.complete(stores.get(0).read(sequence));
                        } catch (IOException | RocksDBException | RuntimeException e) {
                            response.completeExceptionally(e);
                        }
                    }
                };
        nodes.get(0).readIndex(new byte[0], lookUp);
        return response;
    }

    @Override
    public String digest() {
        return Counter.digest(counters);
    }

    private void respond(int group, CompletableFuture<Long> result, Status status) {
        if (status.isOk()) {
            result.complete(counters.get(group).state().count());
        } else {
            result.completeExceptionally(new IOException(status.toString()));
        }
    }

    private static final class CounterMachine extends StateMachineAdapter {
        private final Counter counter;

        CounterMachine(Counter counter) {
            this.counter = counter;
        }

        @Override
        public void onApply(Iterator entries) {
            while (entries.hasNext()) {
                counter.apply(entries.getData());
                Closure done = entries.done();
                if (done != null) {
                    done.run(Status.OK());
                }
                entries.next();
            }
        }
    }
}
