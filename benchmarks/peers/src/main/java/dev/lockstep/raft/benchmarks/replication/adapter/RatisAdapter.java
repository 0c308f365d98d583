package dev.lockstep.raft.benchmarks.replication.adapter;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.client.RaftClientConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;

/** Apache Ratis with its segmented log, which syncs by default, and its gRPC transport. */
final class RatisAdapter implements Adapter {
    private static final int TRANSFER_TIMEOUT_MILLIS = 3_000;
    private static final int CLIENT_IN_FLIGHT = 4_096;

    private final List<Counter> counters;
    private final List<RaftGroupId> groups;
    private final List<RaftPeer> peers;
    private final ClientId client = ClientId.randomId();
    private final AtomicLong callId = new AtomicLong();
    private final RaftServer server;
    private @Nullable RaftClient forwarder;

    RatisAdapter(NodeConfig config) throws IOException {
        counters = Counter.perGroup(config);
        groups =
                IntStream.range(0, config.groups())
                        .mapToObj(i -> RaftGroupId.valueOf(new UUID(1, i)))
                        .toList();
        boolean restarted =
                Files.exists(config.directory("log").resolve(groups.get(0).getUuid().toString()));
        peers = config.mapNodes(i -> peer(config, i));
        server =
                RaftServer.newBuilder()
                        .setServerId(peers.get(config.index()).getId())
                        .setGroup(RaftGroup.valueOf(groups.get(0), peers))
                        .setProperties(properties(config))
                        .setOption(restarted ? StartupOption.RECOVER : StartupOption.FORMAT)
                        .setStateMachineRegistry(
                                id -> new CounterMachine(counters.get(groups.indexOf(id))))
                        .build();
        server.start();
        for (RaftGroupId id : groups.subList(1, groups.size())) {
            RaftGroup group = RaftGroup.valueOf(id, peers);
            checkSuccess(
                    server.groupManagement(
                            GroupManagementRequest.newAdd(
                                    client,
                                    server.getId(),
                                    callId.incrementAndGet(),
                                    group,
                                    true)));
        }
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
                TimeDuration.valueOf(config.peerElectionTimeoutMillis(), TimeUnit.MILLISECONDS);
        RaftServerConfigKeys.Rpc.setTimeoutMin(properties, timeout);
        RaftServerConfigKeys.Rpc.setTimeoutMax(properties, timeout.multiply(2));
        RaftServerConfigKeys.Read.setOption(
                properties, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
        // By default, Ratis also logs and syncs the commit index, and pauses between appends.
        RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
        RaftServerConfigKeys.Log.Appender.setWaitTimeMin(properties, TimeDuration.ZERO);
        // The default cache would take much of the heap.
        RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, 2);
        if (config.groups() > 1) {
            // An append that times out is sent again, which adds to the overload.
            RaftServerConfigKeys.Rpc.setRequestTimeout(properties, timeout.multiply(3));
            // Each group has a direct write buffer, which must hold the largest append.
            RaftServerConfigKeys.Log.Appender.setBufferByteLimit(
                    properties, SizeInBytes.valueOf("512KB"));
            RaftServerConfigKeys.Log.setWriteBufferSize(properties, SizeInBytes.valueOf("576KB"));
            RaftServerConfigKeys.Log.setPreallocatedSize(properties, SizeInBytes.valueOf("1MB"));
        }
        return properties;
    }

    @Override
    public boolean isLeader() throws IOException {
        return leads(0);
    }

    @Override
    public boolean leads(int group) throws IOException {
        var info = server.getDivision(groups.get(group)).getInfo();
        return info.isLeader() && info.isLeaderReady();
    }

    @Override
    public CompletableFuture<?> write(byte[] command) throws IOException {
        return write(0, command);
    }

    @Override
    public CompletableFuture<?> write(int group, byte[] command) throws IOException {
        return submit(group, RaftClientRequest.writeRequestType(), message(command));
    }

    @Override
    public void transferLeadership(int group, int node) throws IOException {
        var request =
                new TransferLeadershipRequest(
                        client,
                        server.getId(),
                        groups.get(group),
                        callId.incrementAndGet(),
                        peers.get(node).getId(),
                        TRANSFER_TIMEOUT_MILLIS);
        var unused = server.transferLeadershipAsync(request);
    }

    /** Uses Ratis's client, because a follower rejects writes. */
    @Override
    public CompletableFuture<?> forward(byte[] command) throws IOException {
        return forwarder().async().send(message(command)).thenAccept(RatisAdapter::checkSuccess);
    }

    private synchronized RaftClient forwarder() throws IOException {
        if (forwarder == null) {
            RaftProperties properties = new RaftProperties();
            RaftClientConfigKeys.Async.setOutstandingRequestsMax(properties, CLIENT_IN_FLIGHT);
            forwarder =
                    RaftClient.newBuilder()
                            .setRaftGroup(RaftGroup.valueOf(groups.get(0), peers))
                            .setLeaderId(server.getDivision(groups.get(0)).getInfo().getLeaderId())
                            .setProperties(properties)
                            .build();
        }
        return forwarder;
    }

    @Override
    public CompletableFuture<?> read() throws IOException {
        return submit(0, RaftClientRequest.readRequestType(), Message.EMPTY);
    }

    @Override
    public String digest() {
        return Counter.digest(counters);
    }

    private CompletableFuture<?> submit(int group, RaftClientRequest.Type type, Message message)
            throws IOException {
        var request =
                RaftClientRequest.newBuilder()
                        .setClientId(client)
                        .setServerId(server.getId())
                        .setGroupId(groups.get(group))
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

    private static final class CounterMachine extends BaseStateMachine {
        private final Counter counter;

        CounterMachine(Counter counter) {
            this.counter = counter;
        }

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
