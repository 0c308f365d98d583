package dev.lockstep.raft.benchmarks.replication.adapter;

import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.archive.client.AeronArchive;
import io.aeron.cluster.ClusteredMediaDriver;
import io.aeron.cluster.ConsensusModule;
import io.aeron.cluster.service.ClusteredServiceContainer;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.aeron.driver.media.PortManager;
import io.aeron.driver.media.UdpChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NoOpLock;

/** Aeron Cluster: media driver, archive, consensus module, service and client in one process. */
final class AeronAdapter implements Adapter {
    /** Syncs data without metadata, like fdatasync. */
    private static final int SYNC_LEVEL = 1;

    // The default MTU and window limit the bandwidth of the log.
    private static final int MTU_BYTES = 8_192;
    private static final int WINDOW_BYTES = 2 << 20;

    private static final int ARCHIVE_PORT_OFFSET = 4;
    private static final String LOCAL_CONTROL = "aeron:ipc?term-length=64k";
    private static final String UDP = "aeron:udp?endpoint=" + NodeConfig.LOOPBACK + ":";

    private final Counter counter = new Counter();
    private final AeronClient client;
    private volatile boolean resting;

    AeronAdapter(NodeConfig config) throws IOException {
        String media = Path.of(config.sharedMemory(), NodeConfig.name(config.index())).toString();
        ClusteredMediaDriver.launch(
                driver(media), archive(config, media), consensus(config, media));
        AeronService service = new AeronService(counter);
        ClusteredServiceContainer.launch(
                new ClusteredServiceContainer.Context()
                        .aeronDirectoryName(media)
                        .archiveContext(archiveClient(media))
                        .clusterDir(config.directory("cluster").toFile())
                        .idleStrategySupplier(this::idleStrategy)
                        .clusteredService(service));
        client = new AeronClient(media, service::isLeader, idleStrategy());
        new Thread(client, "cluster-client").start();
    }

    private IdleStrategy idleStrategy() {
        return new AeronIdling(() -> resting);
    }

    private MediaDriver.Context driver(String media) {
        return new MediaDriver.Context()
                .aeronDirectoryName(media)
                .dirDeleteOnStart(true)
                .mtuLength(MTU_BYTES)
                .ipcMtuLength(MTU_BYTES)
                .socketSndbufLength(WINDOW_BYTES)
                .socketRcvbufLength(WINDOW_BYTES)
                .initialWindowLength(WINDOW_BYTES)
                .threadingMode(ThreadingMode.SHARED)
                .sharedIdleStrategy(idleStrategy())
                .senderPortManager(new LoopbackBinding())
                .receiverPortManager(new LoopbackBinding())
                .termBufferSparseFile(true);
    }

    private Archive.Context archive(NodeConfig config, String media) throws IOException {
        int port = config.listenPort() + ARCHIVE_PORT_OFFSET;
        return new Archive.Context()
                .aeronDirectoryName(media)
                .archiveDir(config.directory("archive").toFile())
                .controlChannel(UDP + port + "|term-length=64k")
                .localControlChannel(LOCAL_CONTROL)
                .replicationChannel(UDP + 0)
                .archiveClientContext(new AeronArchive.Context().controlResponseChannel(UDP + 0))
                .recordingEventsEnabled(false)
                .threadingMode(ArchiveThreadingMode.SHARED)
                .idleStrategySupplier(this::idleStrategy)
                .fileSyncLevel(SYNC_LEVEL)
                .catalogFileSyncLevel(SYNC_LEVEL);
    }

    private static AeronArchive.Context archiveClient(String media) {
        return new AeronArchive.Context()
                .lock(NoOpLock.INSTANCE)
                .controlRequestChannel(LOCAL_CONTROL)
                .controlResponseChannel(LOCAL_CONTROL)
                .aeronDirectoryName(media);
    }

    private ConsensusModule.Context consensus(NodeConfig config, String media) throws IOException {
        long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(NodeConfig.ELECTION_TIMEOUT_MILLIS);
        List<String> members = config.mapNodes(i -> member(i, config.advertisedPort(i)));
        return new ConsensusModule.Context()
                .aeronDirectoryName(media)
                .clusterMemberId(config.index())
                .clusterMembers(String.join("|", members))
                .clusterDir(config.directory("cluster").toFile())
                .ingressChannel("aeron:udp?term-length=1m")
                .isIpcIngressAllowed(true)
                .logChannel("aeron:udp?term-length=16m")
                .replicationChannel(UDP + 0)
                .archiveContext(archiveClient(media))
                .fileSyncLevel(SYNC_LEVEL)
                .idleStrategySupplier(this::idleStrategy)
                .leaderHeartbeatTimeoutNs(timeoutNanos)
                .leaderHeartbeatIntervalNs(timeoutNanos / 10)
                .electionTimeoutNs(timeoutNanos);
    }

    /** Lists the ID and the ingress, consensus, log, catch-up and archive endpoints. */
    private static String member(int id, int firstPort) {
        return IntStream.rangeClosed(firstPort, firstPort + ARCHIVE_PORT_OFFSET)
                .mapToObj(port -> NodeConfig.LOOPBACK + ":" + port)
                .collect(Collectors.joining(",", id + ",", ""));
    }

    @Override
    public boolean isLeader() {
        return client.isConnected();
    }

    @Override
    public CompletableFuture<?> write(byte[] command) {
        return client.submit(command);
    }

    @Override
    public void setResting(boolean resting) {
        this.resting = resting;
    }

    @Override
    public String digest() {
        return counter.state().toString();
    }

    /** Sending sockets bind to all interfaces by default. */
    private static final class LoopbackBinding implements PortManager {
        @Override
        public InetSocketAddress getManagedPort(UdpChannel channel, InetSocketAddress address) {
            return new InetSocketAddress(InetAddress.getLoopbackAddress(), address.getPort());
        }

        @Override
        public void freeManagedPort(InetSocketAddress address) {}
    }
}
