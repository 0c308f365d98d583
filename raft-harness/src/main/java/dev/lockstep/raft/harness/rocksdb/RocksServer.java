package dev.lockstep.raft.harness.rocksdb;

import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NotDone;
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
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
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
                        host(Path.of(args[2], "raft"))
                                .node(args[0])
                                .peers(args[1])
                                .listener(listener)
                                .start();
                var socket = new ServerSocket()) {
            var server = new RocksServer(host.open("workloads", machine), installed);
            socket.bind(new InetSocketAddress(args[3], Integer.parseInt(args[4])));
            startDaemon(() -> server.acceptAll(socket));
            System.in.transferTo(OutputStream.nullOutputStream());
        }
    }

    /** Keeps little log, and makes a transfer last long enough to be interrupted. */
    private static RaftHost.Builder host(Path directory) {
        return RaftHost.builder()
                .cluster("harness")
                .storage(
                        FileStorage.in(directory)
                                .withSegmentBytes(128 << 10)
                                .withSnapshotBytesPerSecond(2L * WorkloadMachine.PADDING_BYTES))
                .options(
                        RaftOptions.defaults()
                                .with()
                                .snapshotBytes(256 << 10)
                                .keptLogBytes(0)
                                .snapshotChunkBytes(64 << 10)
                                .compareStateEvery(500)
                                .build())
                .transport(NettyTransport.plaintext());
    }

    private void acceptAll(ServerSocket listener) {
        try {
            while (true) {
                Socket socket = listener.accept();
                startDaemon(() -> serve(socket));
            }
        } catch (IOException e) {
            if (!listener.isClosed()) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private void serve(Socket socket) {
        try (socket) {
            JsonLines connection = new JsonLines(socket);
            while (true) {
                connection.send(respond(connection.receive(Request.class)));
            }
        } catch (IOException e) {
            // The client has closed the connection.
        }
    }

    private Response respond(Request request) {
        Payload payload = Payload.of(JsonLines.GSON.toJson(request));
        try {
            if (request.workload().equals(Control.WORKLOAD)) {
                return Response.ok(
                        Long.toString(control(Control.valueOf(request.function()), payload)));
            }
            return Response.ok(
                    (request.isRead() ? group.read(payload) : group.propose(payload))
                            .join()
                            .asString());
        } catch (CompletionException e) {
            String error = String.valueOf(e.getCause());
            return e.getCause() instanceof NotDone
                    ? Response.failed(error)
                    : Response.unknown(error);
        }
    }

    private long control(Control control, Payload request) {
        GroupStatus status = group.status();
        return switch (control) {
            case READY -> group.awaitReady().orTimeout(1, TimeUnit.SECONDS).join();
            case LEADER_TERM -> status.role() == Role.LEADER ? status.term() : 0;
            case DIGEST -> group.read(request).join().asLong();
            case PAD -> group.propose(request).join().asLong();
            case SNAPSHOT -> group.snapshot().join();
            case DOWNLOAD -> downloadPercent();
            case DOWNLOAD_ENDED -> downloadPercent() == 100 || group.hasBeenReady() ? 1 : 0;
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

    private static void startDaemon(Runnable task) {
        Thread thread = new Thread(task, "clients");
        thread.setDaemon(true);
        thread.start();
    }
}
