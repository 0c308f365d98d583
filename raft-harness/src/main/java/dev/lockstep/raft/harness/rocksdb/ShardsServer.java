package dev.lockstep.raft.harness.rocksdb;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.shards.ShardStatus;
import dev.lockstep.raft.shards.Shards;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/** A node that serves the standard workloads from RocksDB shards, wherever they are. */
public final class ShardsServer {
    static final String SET = "workloads";
    static final int COUNT = 24;

    private final RaftHost host;
    private final Shards shards;

    private ShardsServer(RaftHost host, Shards shards) {
        this.host = host;
        this.shards = shards;
    }

    /** Serves until standard input ends. {@link ShardsApplication} supplies the arguments. */
    public static void main(String[] args) throws IOException {
        if (args.length != 5) {
            throw new IllegalArgumentException(
                    "expected the arguments NODE PEERS DIRECTORY HOST CLIENT_PORT");
        }
        // Most shards are idle at any time, so both active and quiescent ones move.
        RaftOptions options =
                RaftOptions.defaults().with().sleepAfter(Duration.ofSeconds(2)).build();
        RaftHost.Builder builder = RocksServer.host(Path.of(args[2], "raft"), options);
        try (RaftHost host = builder.node(args[0]).peers(args[1]).start();
                ClientServer calls = ClientServer.builder().listen(args[3] + ":0").start(host);
                RaftClient client =
                        RaftClient.builder().cluster("harness").seeds(calls.address()).build()) {
            Shards shards =
                    Shards.builder(SET, COUNT)
                            .store(Path.of(args[2], "stores"), WorkloadMachine::new)
                            .start(host, client::group);
            var server = new ShardsServer(host, shards);
            new RequestServer(shards::forKey, server::control).serve(args[3], args[4]);
        }
    }

    private long control(Control control, List<String> arguments) {
        return switch (control) {
            case READY -> {
                require(shards.awaitReady().isDone() && host.health().isReady(), host.health());
                yield 1;
            }
            case LEADER_TERM -> directoryTerm();
            case DIGEST -> digest();
            case SNAPSHOT -> onLocalShards(RaftGroup::snapshot).size();
            case SET_HOSTS -> shards.setHosts(arguments).join().copies();
            case MOVES -> moves(arguments).size();
            case SETTLED -> {
                List<ShardStatus.Move> moves = moves(arguments);
                require(moves.isEmpty(), moves);
                yield 0;
            }
            case VOTING -> {
                List<ShardStatus.Shard> all = shards.status().shards();
                require(!all.isEmpty(), "the set is unknown");
                yield bits(shard -> all.get(shard).voters().contains(host.identity().node()));
            }
            case LOGS -> bits(shard -> hasLog(shards.groupName(shard)));
            default -> throw new IllegalArgumentException(control + " needs a single group");
        };
    }

    private long directoryTerm() {
        GroupStatus status = Objects.requireNonNull(host.group(SET + "-directory")).status();
        return status.role() == Role.LEADER ? status.term() : 0;
    }

    /**
     * Hashes the local shards. Hosts have the same digest only if they hold the same shards, as
     * three hosts do.
     */
    private long digest() {
        Payload query = RequestServer.encode(Control.DIGEST.request());
        return onLocalShards(group -> group.read(query)).stream()
                .mapToLong(Payload::asLong)
                .reduce(1, (sum, next) -> 31 * sum + next);
    }

    private <T> List<T> onLocalShards(Function<RaftGroup, CompletableFuture<T>> call) {
        List<CompletableFuture<T>> calls =
                IntStream.range(0, COUNT)
                        .mapToObj(shard -> host.group(shards.groupName(shard)))
                        .filter(Objects::nonNull)
                        .map(call)
                        .toList();
        return calls.stream().map(CompletableFuture::join).toList();
    }

    /** Returns the moves, or throws if this host lacks the latest list, as after a restart. */
    private List<ShardStatus.Move> moves(List<String> expectedHosts) {
        ShardStatus status = shards.status();
        List<String> listed =
                status.hosts().stream()
                        .filter(ShardStatus.Host::listed)
                        .map(each -> each.node().value())
                        .toList();
        require(status.current(), "the directory has no leader");
        require(Set.copyOf(listed).equals(Set.copyOf(expectedHosts)), "the hosts are " + listed);
        return status.moves();
    }

    private boolean hasLog(String group) {
        return host.group(group) != null
                || host.unopened().stream().anyMatch(each -> each.group().name().equals(group));
    }

    private static long bits(IntPredicate included) {
        return IntStream.range(0, COUNT).filter(included).mapToLong(shard -> 1L << shard).sum();
    }

    private static void require(boolean condition, Object otherwise) {
        if (!condition) {
            throw new NotDone(NotDone.Reason.REFUSED, otherwise.toString());
        }
    }
}
