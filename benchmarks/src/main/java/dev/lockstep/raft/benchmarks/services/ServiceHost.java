package dev.lockstep.raft.benchmarks.services;

import com.google.gson.Gson;
import dev.lockstep.raft.benchmarks.process.RequestLoop;
import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDB;

/** A host process with default options. It keeps its data below its working directory. */
public final class ServiceHost {
    static final String DATA = "data";

    private static final NodeId FIRST = NodeId.of(Launch.name(1));

    enum Request {
        STATUS,
        LEAD,
        SNAPSHOT,
        AWAIT_VOTER,
        MEASURE,
        WRITTEN_BYTES,
        LIVE_HEAP,
        SUMMARY,
        CLOSE
    }

    /**
     * @param ready whether the host has caught up and has finished the last request
     */
    record Status(boolean ready, @Nullable String problem, Usage usage) {}

    private final RaftHost host;
    private final Service.Replica replica;
    private final List<RaftGroup> groups;
    private final ClientServer server;
    private final NodeId self;
    private @Nullable Meter meter;
    private CompletableFuture<?> pending = CompletableFuture.completedFuture(true);

    private ServiceHost(Launch launch) throws IOException {
        Service service = Service.named(launch.service(), launch.storeMb());
        if (service instanceof QueueService) {
            RocksDB.loadLibrary(); // unpacks a file, which must not count as written bytes
        }
        if (launch.peakHeapBytes() > 0) {
            meter = new Meter(launch.peakHeapBytes());
        }
        self = NodeId.of(Launch.name(launch.node()));
        Path data = Path.of(DATA).toAbsolutePath();
        host =
                RaftHost.builder()
                        .cluster(Launch.CLUSTER)
                        .node(Launch.name(launch.node()))
                        .peers(launch.peerAddresses())
                        .storage(FileStorage.in(data.resolve("raft")))
                        .transport(NettyTransport.plaintext())
                        .start();
        replica = service.open(host, data, launch.node() == Launch.NEW_HOST);
        groups = host.groups();
        server = ClientServer.builder().listen(launch.clientAddress(launch.node())).start(host);
        begin(RaftGroup::awaitReady);
    }

    /** Takes a {@link Launch} in JSON. */
    public static void main(String[] arguments) throws Exception {
        RequestLoop.serve(
                Request.class,
                () -> new ServiceHost(new Gson().fromJson(arguments[0], Launch.class))::handle);
    }

    private Object handle(Request request) throws IOException {
        return switch (request) {
            case STATUS -> new Status(pending.isDone(), problem(), usage());
            case LEAD ->
                    begin(
                            group ->
                                    group.status().role() == Role.LEADER && !self.equals(FIRST)
                                            ? group.transferLeadership(FIRST)
                                            : group.awaitLeader());
            case SNAPSHOT -> begin(RaftGroup::snapshot);
            case AWAIT_VOTER -> begin(group -> group.awaitVoter(self));
            case MEASURE -> {
                meter = new Meter(0);
                yield meter.liveHeapBytes();
            }
            case WRITTEN_BYTES -> new FileWrites(FileWrites.THIS_PROCESS).bytes();
            case LIVE_HEAP -> Objects.requireNonNull(meter).liveHeapBytes();
            case SUMMARY -> replica.summary();
            case CLOSE -> {
                usage(); // reads the threads that are about to end
                replica.close();
                server.close();
                host.close();
                yield usage();
            }
        };
    }

    private boolean begin(Function<RaftGroup, CompletableFuture<?>> operation) {
        pending =
                CompletableFuture.allOf(
                        groups.stream().map(operation).toArray(CompletableFuture<?>[]::new));
        return true;
    }

    private Usage usage() throws IOException {
        return meter == null ? Usage.NONE : meter.usage();
    }

    private @Nullable String problem() {
        for (RaftGroup group : groups) {
            if (group.status().role() == Role.HALTED) {
                return self + " halted: " + group.status().fault();
            }
        }
        return pending.isCompletedExceptionally()
                ? pending.handle((result, failure) -> self + " failed: " + failure).join()
                : null;
    }
}
