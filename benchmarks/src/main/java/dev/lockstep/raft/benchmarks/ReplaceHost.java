package dev.lockstep.raft.benchmarks;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.benchmarks.process.RequestLoop;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A host process of {@link ReplaceBenchmark}. A failed command ends the process.
 *
 * <pre>
 * url            returns the admin URL
 * open N A,B     opens groups until there are N, with the founders A and B
 * ready          waits until every replica is ready
 * write FROM TO  adds the values FROM (inclusive) to TO (exclusive) to every group
 * quiescent      waits until every replica is quiescent
 * led            returns the number of groups that this host leads
 * verify N A,B   checks that every replica has the first N values, and the voters A and B only
 * </pre>
 */
public final class ReplaceHost implements RaftListener {
    /** The file with the admin token, beside the hosts' directories. */
    static final String TOKEN_FILE = "token";

    private static final int GROUPS_IN_FLIGHT = 200;
    private static final long WAIT_SECONDS = 60;

    private final List<RaftGroup> groups = new ArrayList<>();
    private final Set<GroupId> quiescent = ConcurrentHashMap.newKeySet();

    private ReplaceHost() {}

    /** Arguments: node id, directory, and the addresses of the hosts. */
    public static void main(String[] arguments) throws Exception {
        RequestLoop.serveLines(() -> start(arguments));
    }

    private static RequestLoop.Handler<String> start(String[] arguments) throws IOException {
        ReplaceHost benched = new ReplaceHost();
        Path directory = Path.of(arguments[1]);
        AdminServer admin =
                AdminServer.builder()
                        .token(Files.readString(directory.resolveSibling(TOKEN_FILE)))
                        .build();
        RaftHost host =
                RaftHost.builder()
                        .cluster("replace")
                        .node(arguments[0])
                        .peers(Stream.of(arguments).skip(2).toArray(String[]::new))
                        .storage(FileStorage.in(directory))
                        .transport(NettyTransport.plaintext())
                        .options(
                                RaftOptions.defaults()
                                        .with()
                                        .sleepAfter(Duration.ofSeconds(5))
                                        .build())
                        .listener(benched)
                        .extension(admin)
                        .start();
        return line -> line.equals("url") ? admin.url() : benched.run(host, line.split(" ", -1));
    }

    private long run(RaftHost host, String[] command) throws InterruptedException {
        switch (command[0]) {
            case "open" -> {
                while (groups.size() < Integer.parseInt(command[1])) {
                    groups.add(host.open("g" + groups.size(), nodes(command[2]), new Values()));
                }
            }
            case "ready" -> inEveryGroup(RaftGroup::awaitReady);
            case "write" ->
                    inEveryGroup(
                            group ->
                                    write(
                                            group,
                                            Integer.parseInt(command[1]),
                                            Integer.parseInt(command[2])));
            case "quiescent" -> awaitQuiescence();
            case "led" -> {
                return groups.stream().filter(each -> each.status().role() == Role.LEADER).count();
            }
            case "verify" ->
                    inEveryGroup(
                            group ->
                                    verify(group, Integer.parseInt(command[1]), nodes(command[2])));
            default -> throw new IllegalArgumentException(command[0]);
        }
        return groups.size();
    }

    private void inEveryGroup(Function<RaftGroup, CompletableFuture<?>> action) {
        for (int from = 0; from < groups.size(); from += GROUPS_IN_FLIGHT) {
            all(groups.stream().skip(from).limit(GROUPS_IN_FLIGHT).map(action))
                    .orTimeout(WAIT_SECONDS, TimeUnit.SECONDS)
                    .join();
        }
    }

    private void awaitQuiescence() throws InterruptedException {
        long startNanos = System.nanoTime();
        while (quiescent.size() < groups.size()) {
            if (System.nanoTime() - startNanos > TimeUnit.SECONDS.toNanos(WAIT_SECONDS)) {
                throw new IllegalStateException("only " + quiescent.size() + " are quiescent");
            }
            Thread.sleep(50);
        }
    }

    private static CompletableFuture<?> write(RaftGroup group, int from, int to) {
        return all(values(group, from, to).map(value -> group.propose(Payload.of(value))));
    }

    private static CompletableFuture<?> verify(RaftGroup group, int count, List<NodeId> voters) {
        Payload expected = Payload.of(String.join(",", values(group, 0, count).sorted().toList()));
        return group.read(Payload.EMPTY)
                .thenAccept(
                        state -> {
                            GroupStatus status = group.status();
                            if (!state.equals(expected)) {
                                throw new IllegalStateException(group.id() + " has wrong data");
                            }
                            if (status.fault() != null || !hasOnly(status, voters)) {
                                throw new IllegalStateException(group.id() + ": " + status);
                            }
                        });
    }

    private static boolean hasOnly(GroupStatus status, List<NodeId> voters) {
        Configuration configuration = status.configuration();
        if (configuration == null || !configuration.committed()) {
            return false;
        }
        Membership members = configuration.membership();
        return !members.isJoint()
                && members.learners().isEmpty()
                && members.voters().size() == voters.size()
                && voters.stream().allMatch(node -> members.on(node) != null);
    }

    private static Stream<String> values(RaftGroup group, int from, int to) {
        return IntStream.range(from, to).mapToObj(i -> "%-100s".formatted(group.id() + "/" + i));
    }

    private static List<NodeId> nodes(String list) {
        return Stream.of(list.split(",", -1)).map(NodeId::of).toList();
    }

    private static CompletableFuture<?> all(Stream<? extends CompletableFuture<?>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new));
    }

    @Override
    public void sleeps(GroupId group, boolean now) {
        if (now) {
            quiescent.add(group);
        } else {
            quiescent.remove(group);
        }
    }

    /** A sorted set of the commands. */
    private static final class Values implements StateMachine {
        private final Set<String> values = new TreeSet<>();

        @Override
        public Payload apply(Command command) {
            values.add(new String(command.payload().toByteArray(), UTF_8));
            return Payload.EMPTY;
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(String.join(",", values));
        }

        @Override
        public SnapshotSource snapshot() {
            List<String> copy = List.copyOf(values);
            return out -> {
                out.writeInt(copy.size());
                for (String value : copy) {
                    out.writeUTF(value);
                }
            };
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            values.clear();
            for (int left = in.readInt(); left > 0; left--) {
                values.add(in.readUTF());
            }
        }
    }
}
