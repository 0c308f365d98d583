package dev.lockstep.raft.benchmarks.replication.adapter;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.TimeDuration;

/** Apache Ratis with its segmented log, which syncs by default, and its gRPC transport. */
final class RatisAdapter implements Adapter {
    private static final RaftGroupId GROUP = RaftGroupId.valueOf(new UUID(1, 1));

    private final Counter counter = new Counter();
    private final ClientId client = ClientId.randomId();
    private final AtomicLong callId = new AtomicLong();
    private final RaftServer server;

    RatisAdapter(NodeConfig config) throws IOException {
        boolean restarted =
                Files.exists(config.directory("log").resolve(GROUP.getUuid().toString()));
        List<RaftPeer> peers = config.mapNodes(i -> peer(config, i));
        server =
                RaftServer.newBuilder()
                        .setServerId(peers.get(config.index()).getId())
                        .setGroup(RaftGroup.valueOf(GROUP, peers))
                        .setProperties(properties(config))
                        .setOption(restarted ? StartupOption.RECOVER : StartupOption.FORMAT)
                        .setStateMachine(new CounterMachine())
                        .build();
        server.start();
    }

    private static RaftPeer peer(NodeConfig config, int node) {
        return RaftPeer.newBuilder()
                .setId(NodeConfig.name(node))
                .setAddress(config.address(node))
                .build();
    }

    private static RaftProperties properties(NodeConfig config) throws IOException {
        RaftProperties properties = new RaftProperties();
        RaftServerConfigKeys.setStorageDir(properties, List.of(config.directory("log").toFile()));
        GrpcConfigKeys.Server.setHost(properties, NodeConfig.LOOPBACK);
        GrpcConfigKeys.Server.setPort(properties, config.listenPort());
        var timeout =
                TimeDuration.valueOf(NodeConfig.ELECTION_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        RaftServerConfigKeys.Rpc.setTimeoutMin(properties, timeout);
        RaftServerConfigKeys.Rpc.setTimeoutMax(properties, timeout.multiply(2));
        RaftServerConfigKeys.Read.setOption(
                properties, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
        // By default, Ratis also logs and syncs the commit index, and pauses between appends.
        RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
        RaftServerConfigKeys.Log.Appender.setWaitTimeMin(properties, TimeDuration.ZERO);
        // The default cache would take much of the heap.
        RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, 2);
        return properties;
    }

    @Override
    public boolean isLeader() throws IOException {
        var info = server.getDivision(GROUP).getInfo();
        return info.isLeader() && info.isLeaderReady();
    }

    @Override
    public CompletableFuture<?> write(byte[] command) throws IOException {
        return submit(RaftClientRequest.writeRequestType(), message(command));
    }

    @Override
    public CompletableFuture<?> read() throws IOException {
        return submit(RaftClientRequest.readRequestType(), Message.EMPTY);
    }

    @Override
    public String digest() {
        return counter.state().toString();
    }

    private CompletableFuture<?> submit(RaftClientRequest.Type type, Message message)
            throws IOException {
        var request =
                RaftClientRequest.newBuilder()
                        .setClientId(client)
                        .setServerId(server.getId())
                        .setGroupId(GROUP)
                        .setCallId(callId.incrementAndGet())
                        .setMessage(message)
                        .setType(type)
                        .build();
        return server.submitClientRequestAsync(request).thenAccept(RatisAdapter::checkSuccess);
    }

    private static void checkSuccess(RaftClientReply reply) {
        if (!reply.isSuccess()) {
            throw new IllegalStateException("Ratis rejected the request", reply.getException());
        }
    }

    private static Message message(byte[] bytes) {
        return Message.valueOf(UnsafeByteOperations.unsafeWrap(bytes));
    }

    private final class CounterMachine extends BaseStateMachine {
        @Override
        public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
            var entry = transaction.getLogEntry();
            var command = entry.getStateMachineLogEntry().getLogData();
            long count = counter.apply(command.asReadOnlyByteBuffer());
            updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
            return CompletableFuture.completedFuture(message(Counter.encode(count)));
        }

        @Override
        public CompletableFuture<Message> query(Message request) {
            long count = counter.state().count();
            return CompletableFuture.completedFuture(message(Counter.encode(count)));
        }
    }
}
