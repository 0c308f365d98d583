package dev.lockstep.raft.harness.rocksdb;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupReport;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** A node that serves the standard workloads from a RocksDB store. */
public final class RocksServer {
    private final RaftGroup group;
    private final CompletableFuture<?> installed;

    private RocksServer(RaftGroup group, CompletableFuture<?> installed) {
        this.group = group;
        this.installed = installed;
    }

    /** Serves until standard input ends. {@link RocksApplication} supplies the arguments. */
    public static void main(String[] args) throws IOException {
        if (args.length != 5) {
            throw new IllegalArgumentException(
                    "expected the arguments NODE PEERS DIRECTORY HOST CLIENT_PORT");
        }
        var installed = new CompletableFuture<LogPosition>();
        RaftListener listener =
                new RaftListener() {
                    @Override
                    public void snapshotInstalled(GroupId id, LogPosition position) {
                        installed.complete(position);
                    }
                };
        try (var machine = new WorkloadMachine(Path.of(args[2], "store"));
                RaftHost host =
                        host(Path.of(args[2], "raft"), RaftOptions.defaults())
                                .node(args[0])
                                .peers(args[1])
                                .listener(listener)
                                .start()) {
            var server = new RocksServer(host.open("workloads", machine), installed);
            new RequestServer(key -> server.group, server::control).serve(args[3], args[4]);
        }
    }

    /** Keeps little log, and makes a transfer last long enough to be interrupted. */
    static RaftHost.Builder host(Path directory, RaftOptions options) {
        return RaftHost.builder()
                .cluster("harness")
                .storage(
                        FileStorage.in(directory)
                                .withSegmentBytes(128 << 10)
                                .withSnapshotBytesPerSecond(2L * WorkloadMachine.PADDING_BYTES))
                .options(
                        options.with()
                                .snapshotBytes(256 << 10)
                                .keptLogBytes(0)
                                .snapshotChunkBytes(64 << 10)
                                .compareStateEvery(500)
                                .build())
                .transport(NettyTransport.plaintext());
    }

    private long control(Control control, List<String> arguments) {
        Payload request = RequestServer.encode(control.request());
        GroupStatus status = group.status();
        return switch (control) {
            case READY -> group.awaitReady().orTimeout(1, TimeUnit.SECONDS).join();
            case LEADER_TERM -> status.role() == Role.LEADER ? status.term() : 0;
            case DIGEST -> group.read(request).join().asLong();
            case PAD -> group.propose(request).join().asLong();
            case SNAPSHOT -> group.snapshot().join();
            case DOWNLOAD -> downloadPercent();
            case DOWNLOAD_ENDED -> downloadPercent() == 100 || group.hasBeenReady() ? 1 : 0;
            default -> throw new IllegalArgumentException(control + " needs shards");
        };
    }

    private long downloadPercent() {
        GroupReport report = group.report().join();
        return report.snapshotTransfers().stream()
                .filter(transfer -> transfer.to().equals(report.status().node()))
                .mapToLong(
                        transfer ->
                                100
                                        * transfer.transferredBytes()
                                        / Math.max(1, transfer.totalBytes()))
                .findFirst()
                .orElse(installed.isDone() ? 100 : -1);
    }
}
