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
import com.alipay.sofa.jraft.util.RpcFactoryHelper;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** SOFAJRaft with its RocksDB log and Bolt transport, without snapshots. */
final class JRaftAdapter implements Adapter {
    private final Counter counter = new Counter();
    private final Node node;

    JRaftAdapter(NodeConfig config) throws IOException {
        // Bolt logs to the home directory by default.
        System.setProperty("logging.path", Path.of("logs").toAbsolutePath().toString());
        // Bolt fails requests above the high water mark, which large commands exceed by default.
        System.setProperty("bolt.channel_write_buf_low_water_mark", Integer.toString(8 << 20));
        System.setProperty("bolt.channel_write_buf_high_water_mark", Integer.toString(16 << 20));
        List<PeerId> peers =
                config.mapNodes(i -> new PeerId(NodeConfig.LOOPBACK, config.advertisedPort(i)));
        NodeOptions options = new NodeOptions();
        options.setInitialConf(new Configuration(peers));
        options.setElectionTimeoutMs(NodeConfig.ELECTION_TIMEOUT_MILLIS);
        options.setLogUri(config.directory("log").toString());
        options.setRaftMetaUri(config.directory("meta").toString());
        options.setDisableCli(true);
        options.setFsm(new CounterMachine());
        options.getRaftOptions().setSync(true);
        options.getRaftOptions().setSyncMeta(true);
        options.getRaftOptions().setReadOnlyOptions(ReadOnlyOption.ReadOnlySafe);
        RpcFactoryHelper.rpcFactory().ensurePipeline();
        // The default server listens on all interfaces.
        var server =
                new BoltRpcServer(new RpcServer(NodeConfig.LOOPBACK, config.listenPort(), true));
        RaftRpcServerFactory.addRaftRequestProcessors(server);
        PeerId self = peers.get(config.index());
        node = new RaftGroupService(NodeConfig.CLUSTER, self, options, server).start();
    }

    @Override
    public boolean isLeader() {
        return node.isLeader();
    }

    @Override
    public CompletableFuture<?> write(byte[] command) {
        var result = new CompletableFuture<Long>();
        node.apply(new Task(ByteBuffer.wrap(command), status -> respond(result, status)));
        return result;
    }

    @Override
    public CompletableFuture<?> read() {
        var response = new CompletableFuture<Long>();
        node.readIndex(
                new byte[0],
                new ReadIndexClosure() {
                    @Override
                    public void run(Status status, long index, byte[] context) {
                        respond(response, status);
                    }
                });
        return response;
    }

    @Override
    public String digest() {
        return counter.state().toString();
    }

    private void respond(CompletableFuture<Long> result, Status status) {
        if (status.isOk()) {
            result.complete(counter.state().count());
        } else {
            result.completeExceptionally(new IOException(status.toString()));
        }
    }

    private final class CounterMachine extends StateMachineAdapter {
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
