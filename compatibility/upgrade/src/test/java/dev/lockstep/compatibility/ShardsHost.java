package dev.lockstep.compatibility;

import static java.util.stream.Collectors.joining;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.shards.ShardSession;
import dev.lockstep.raft.shards.ShardStatus;
import dev.lockstep.raft.shards.Shards;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Hosts a shard set of {@link Orders}, and calls it. */
final class ShardsHost {
    private static final int SHARDS = 3;
    private static final List<String> CUSTOMERS =
            List.of("", "a", "a\0", "ab", "account-42", "grüße", "😀", "long".repeat(20));

    private ShardsHost() {}

    /** Takes a configuration file, and answers requests on standard input. */
    public static void main(String[] arguments) throws IOException {
        HostConfig config = HostConfig.loader().file(Path.of(arguments[0])).load();
        try (RaftHost host = config.hostBuilder().start();
                ClientServer server = config.clientServer().orElseThrow().start(host);
                RaftClient client =
                        RaftClient.builder()
                                .cluster(host.identity().cluster().value())
                                .seeds(server.address())
                                .timeout(Duration.ofMinutes(1))
                                .build()) {
            Shards shards =
                    Shards.builder("orders", SHARDS)
                            .initialHosts(List.of("n1", "n2", "n3"))
                            .store(
                                    StoreFiles.beside(config.directory()).root(),
                                    store -> new Orders(store, Orders.Types.ORIGINAL))
                            .start(host, client::group);
            Requests.reply(server.address().toString());
            Requests.serve(words -> answer(shards, words[0]));
        }
    }

    private static String answer(Shards shards, String request) {
        return switch (request) {
            case "write" -> write(shards);
            case "read" -> callEach(key -> shards.typed(Profiles.CODECS).forKey(key).read(key));
            case "placement" -> CUSTOMERS.stream().map(shards::shardOf).toList().toString();
            case "layout" ->
                    describe(shards, each -> each.group() + each.wanted() + each.wantedLeader());
            case "voters" -> describe(shards, ShardStatus.Shard::voters);
            case "learners" -> describe(shards, ShardStatus.Shard::learners);
            case "leaders" -> describe(shards, ShardStatus.Shard::leader);
            case "settled" -> Boolean.toString(shards.status().isSettled());
            default -> throw new IllegalArgumentException("unknown request " + request);
        };
    }

    private static String write(Shards shards) {
        try (ShardSession<String, String> session = shards.typed(Profiles.CODECS).openSession()) {
            return callEach(key -> session.propose(key, key));
        }
    }

    /** Makes a call for each customer, and returns the distinct results. */
    private static String callEach(Function<String, CompletableFuture<String>> call) {
        return CUSTOMERS.stream()
                .map(call)
                .map(CompletableFuture::join)
                .distinct()
                .collect(joining(" "));
    }

    /** Returns the distinct values of the shards in this host's copy of the directory. */
    private static String describe(Shards shards, Function<ShardStatus.Shard, Object> value) {
        return shards.status().shards().stream()
                .map(value)
                .map(String::valueOf)
                .distinct()
                .sorted()
                .collect(joining(" "));
    }
}
