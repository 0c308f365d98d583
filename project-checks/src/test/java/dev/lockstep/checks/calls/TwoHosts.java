package dev.lockstep.checks.calls;

import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/** Two real hosts with a group for each {@link Way}. The first serves the calls. */
final class TwoHosts implements AutoCloseable {
    static final int WINDOW = 20;
    static final int MAX_PENDING_BYTES = 2 << 20;
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** A way with its own group. */
    record Caller(
            Way way,
            Function<Payload, CompletableFuture<Payload>> send,
            GroupClient group,
            RaftGroup replica,
            Numbers machine) {
        CompletableFuture<Payload> propose(long number) {
            return send.apply(Payload.of(number));
        }

        /** Returns the positive numbers that the group has applied. */
        List<Long> applied() {
            replica.awaitReady().join();
            return machine.applied.stream().filter(number -> number > 0).toList();
        }
    }

    final List<Caller> callers = new ArrayList<>();
    private final List<RaftClient> clients = new ArrayList<>();
    private final HeldPorts ports = new HeldPorts();
    private final String[] peers = {ports.next("n1"), ports.next("n2")};
    private final Path directory;
    private final RaftOptions options;
    private final RaftHost first;
    private final ClientServer server;
    private RaftHost second;

    /** Starts the hosts. The host and each client take an executor, which is null by default. */
    TwoHosts(Path directory, Duration timeout, Supplier<Executor> executors) throws IOException {
        Executor callbacks = executors.get();
        this.directory = directory;
        options =
                RaftOptions.defaults()
                        .with()
                        .proposalTimeout(timeout)
                        .maxSessionAnswers(WINDOW)
                        .maxPendingBytes(MAX_PENDING_BYTES)
                        .build();
        ports.letHostsListen();
        first = (callbacks == null ? builder("n1") : builder("n1").callbacks(callbacks)).start();
        server = ClientServer.builder().listen("127.0.0.1:0").start(first);
        Map<Way, Numbers> machines = new LinkedHashMap<>();
        Way.all().forEach(way -> machines.put(way, new Numbers()));
        machines.forEach((way, machine) -> first.open(way.toString(), machine));
        restoreQuorum();
        machines.forEach(
                (way, machine) -> {
                    RaftGroup replica = first.group(way.toString());
                    GroupClient group =
                            way.remote() ? remote(way, timeout, executors.get()) : replica;
                    await().atMost(PATIENCE)
                            .pollDelay(Duration.ZERO)
                            .ignoreExceptions()
                            .until(() -> callers.add(connect(way, group, replica, machine)));
                });
    }

    private static Caller connect(Way way, GroupClient group, RaftGroup replica, Numbers machine) {
        Caller caller = new Caller(way, way.connect(group), group, replica, machine);
        if (way.kind() != Way.Kind.UNOPENED) {
            caller.propose(0).join();
        }
        return caller;
    }

    private RaftHost.Builder builder(String node) {
        return RaftHost.builder()
                .cluster("c")
                .node(node)
                .peers(peers)
                .options(options)
                .storage(FileStorage.in(directory.resolve(node)).withSegmentBytes(4 << 20))
                .transport(NettyTransport.plaintext());
    }

    private GroupClient remote(Way way, Duration timeout, Executor callbacks) {
        var builder = RaftClient.builder().cluster("c").seeds(server.address()).timeout(timeout);
        RaftClient client = (callbacks == null ? builder : builder.callbacks(callbacks)).build();
        clients.add(client);
        return client.group(way.toString());
    }

    void loseQuorum() throws IOException {
        second.close();
        await().atMost(PATIENCE)
                .until(
                        () ->
                                first.groups().stream()
                                        .allMatch(each -> each.status().leader() == null));
    }

    void restoreQuorum() throws IOException {
        second = builder("n2").start();
        Way.all().forEach(way -> second.open(way.toString(), new Numbers()));
        first.groups().forEach(group -> group.awaitReady().join());
    }

    @Override
    public void close() throws IOException {
        clients.stream()
                .map(
                        client ->
                                CompletableFuture.runAsync(
                                        client::close, task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
        server.close();
        first.close();
        second.close();
        ports.close();
    }

    /** Keeps the commands that are numbers. */
    static final class Numbers implements StateMachine {
        private final List<Long> applied = new CopyOnWriteArrayList<>();

        @Override
        public Payload apply(Command command) {
            if (command.payload().size() != Long.BYTES) {
                return Payload.EMPTY;
            }
            applied.add(command.payload().asLong());
            return command.payload();
        }

        @Override
        public Payload query(Payload query) {
            return Payload.EMPTY;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }
}
