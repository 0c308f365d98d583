package dev.lockstep.checks.stores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Row;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import dev.lockstep.raft.shards.ShardClient;
import dev.lockstep.raft.shards.ShardSession;
import dev.lockstep.raft.shards.Shards;
import dev.lockstep.raft.shards.TypedShards;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.tools.Main;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs RocksDB shards on real threads and sockets, with a remote client and the storage tool. */
@Tag("slow")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ShardedStoresTest {
    private static final Codec<String> TEXT = Codec.of(Payload::of, Payload::asString);
    private static final Codecs<String, String, Long> CODECS =
            new Codecs<>(TEXT, TEXT, Codec.of(Payload::of, Payload::asLong));

    @TempDir Path root;
    private final HeldPorts ports = new HeldPorts();
    private final List<String> peers = new ArrayList<>();
    private final Map<String, RaftHost> hosts = new TreeMap<>();
    private final Map<String, ClientServer> servers = new TreeMap<>();

    static final class Counts extends RocksStateMachine<String, String, Long> {
        static final Table<String, Long> COUNTS = Table.of("counts", Table.STRING, Table.LONG);

        Counts(Path directory) {
            super(CODECS, directory);
        }

        @Override
        protected Long apply(String key, Transaction transaction) {
            long count = transaction.getOrDefault(COUNTS, key, 0L) + 1;
            transaction.put(COUNTS, key, count);
            return count;
        }

        @Override
        protected Long read(String prefix, ReadView view) {
            return view.scanPrefix(COUNTS, prefix).mapToLong(Row::value).sum();
        }
    }

    @Test
    void noCallFailsDuringMovesAndABackupRestoresOntoOtherHosts() throws Exception {
        for (String node : nodes(1, 5)) {
            peers.add(ports.next(node));
        }
        ports.letHostsListen();
        List<CompletableFuture<Void>> ready = new ArrayList<>();
        for (int i = 1; i <= 5; i++) {
            ready.add(start("old", i, Math.max(i, 3)).awaitReady());
        }
        ready.forEach(CompletableFuture::join);

        long sent = 0;
        try (RaftClient client = client("old", "n1")) {
            var shards = ShardClient.connect(client::group, "s").join().typed(CODECS);
            try (ShardSession<String, Long> session = shards.openSession()) {
                for (List<String> list : List.of(nodes(1, 5), nodes(3, 5))) {
                    shards("n4").setHosts(list).join();
                    for (var settled = shards("n4").awaitSettled(); !settled.isDone(); sent += 20) {
                        IntStream.range(0, 20)
                                .mapToObj(i -> session.propose("k" + i, "k" + i))
                                .toList()
                                .forEach(CompletableFuture::join);
                    }
                }
            }
            assertThat(sum(shards)).isEqualTo(sent).isPositive();
        }
        await().untilAsserted(() -> assertThat(root.resolve("old-n1-stores")).isEmptyDirectory());

        List<String> restore = new ArrayList<>(List.of("restore"));
        for (RaftGroup group : hosts.get("n5").groups()) {
            Path file = root.resolve(group.id() + ".backup");
            try (Backup backup = group.backup().join()) {
                backup.saveTo(file, false);
            }
            restore.add(file.toString());
        }
        stopAll();
        for (String node : nodes(1, 4)) {
            List<String> line = new ArrayList<>(restore);
            line.addAll(List.of("--into", root.resolve("new-" + node).toString(), "--node", node));
            line.addAll(List.of("--cluster", "new", "--voters", "n1,n2,n3,n4", "--yes"));
            assertThat(Main.commandLine().execute(line.toArray(String[]::new))).isZero();
        }
        ready.clear();
        for (int i = 1; i <= 4; i++) {
            ready.add(start("new", i, 4).awaitReady());
        }
        ready.forEach(CompletableFuture::join);
        try (RaftClient client = client("new", "n2")) {
            var shards = ShardClient.connect(client::group, "s").join().typed(CODECS);
            assertThat(sum(shards)).isEqualTo(sent);
            // The restored directory lists the old voters until the shards have reported.
            await().untilAsserted(
                            () ->
                                    assertThat(shards("n1").status().shards())
                                            .allMatch(shard -> shard.voters().size() == 4));
            assertThat(shards("n1").setHosts(nodes(1, 4)).join().copies()).isZero();
            assertThat(shards("n1").awaitSettled().join().hosts()).allMatch(h -> h.replicas() == 3);
            assertThat(sum(shards)).isEqualTo(sent);
        }
    }

    private static long sum(TypedShards<String, String, Long> shards) {
        return shards.readAll("").join().stream().mapToLong(Long::longValue).sum();
    }

    private Shards start(String cluster, int number, int listed) throws IOException {
        String node = "n" + number;
        RaftHost host =
                RaftHost.builder()
                        .cluster(cluster)
                        .node(node)
                        .peers(peers.subList(0, listed).toArray(String[]::new))
                        .storage(FileStorage.in(root.resolve(cluster + "-" + node)))
                        .transport(NettyTransport.plaintext())
                        .start();
        hosts.put(node, host);
        servers.put(node, ClientServer.builder().listen("127.0.0.1:0").start(host));
        return Shards.builder("s", 4)
                .store(root.resolve(cluster + "-" + node + "-stores"), Counts::new)
                .start(host);
    }

    private Shards shards(String node) {
        return Shards.on(hosts.get(node)).get(0);
    }

    private RaftClient client(String cluster, String seed) {
        return RaftClient.builder().cluster(cluster).seeds(servers.get(seed).address()).build();
    }

    private static List<String> nodes(int first, int last) {
        return IntStream.rangeClosed(first, last).mapToObj(i -> "n" + i).toList();
    }

    private void stopAll() throws IOException {
        servers.values().forEach(ClientServer::close);
        for (RaftHost host : hosts.values()) {
            host.close();
        }
        servers.clear();
        hosts.clear();
    }

    @AfterEach
    void close() throws IOException {
        stopAll();
        ports.close();
    }
}
