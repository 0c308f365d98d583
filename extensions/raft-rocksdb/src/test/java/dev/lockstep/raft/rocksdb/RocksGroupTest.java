package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.TypedClient;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.tools.Replay;
import dev.lockstep.raft.testkit.StateMachineFixture;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDB;

/** Checks, among other things, that a RocksDB state machine replicates its state. */
class RocksGroupTest {
    private static final Codecs<String, String, Long> CODECS =
            new Codecs<>(Table.STRING, Table.STRING, Table.LONG);
    private static final Table<String, Long> COUNTS = Table.of("counts", Table.STRING, Table.LONG);
    private static final Table<Long, String> TIMERS = Table.of("timers", Table.LONG, Table.STRING);

    @TempDir Path root;
    private final RaftCluster cluster =
            RaftCluster.simulated(3, 1)
                    .options(
                            RaftOptions.defaults()
                                    .with()
                                    .snapshotEntries(20)
                                    .compareStateEvery(10)
                                    .build());
    private final Map<String, Counts> machines = new HashMap<>();

    /** Counts commands. The command "later" sets a timer, whose command is "due". */
    private static final class Counts extends RocksStateMachine<String, String, Long> {
        Counts(Path directory) {
            super(CODECS, directory);
        }

        @Override
        protected Long apply(String word, Transaction tx) {
            long now = tx.entry().timestampMillis();
            if (word.equals("later")) {
                tx.put(TIMERS, now + 30_000, "due");
            } else if (word.equals("due")) {
                tx.scan(TIMERS, null, now + 1).forEach(row -> tx.delete(TIMERS, row.key()));
            }
            tx.put(COUNTS, word, read(word, tx) + 1);
            return read(word, tx);
        }

        @Override
        protected Long read(String word, ReadView view) {
            return view.getOrDefault(COUNTS, word, 0L);
        }

        @Override
        protected boolean isConcurrent(String word) {
            return true;
        }

        @Override
        protected ScheduledCommand<String> nextScheduledCommand(ReadView view) {
            return view.scan(TIMERS)
                    .findFirst()
                    .map(row -> ScheduledCommand.at(row.key(), row.value()))
                    .orElse(null);
        }
    }

    @AfterEach
    void close() {
        try {
            cluster.close();
        } finally {
            machines.values().forEach(Counts::close);
        }
    }

    @Test
    void timersAndSessionsSurviveARestartOfAllHosts() {
        openAll();
        SessionId session = group("n1").openSession().join().id();
        client("n1").proposeOnce(session, 1, 1, "later").join();
        cluster.nodes().forEach(cluster::kill);
        machines.values().forEach(Counts::close);
        List.of("n1", "n2", "n3").forEach(cluster::start);
        openAll();

        assertThat(client("n2").proposeOnce(session, 1, 1, "later").join()).isOne();
        assertThat(client("n2").read("due").join()).isZero();
        cluster.pass(Duration.ofSeconds(40));
        assertThat(client("n3").read("due").join()).isOne();
    }

    @Test
    @Tag("slow")
    void resetRebuildsTheStoreFromItsPeers() {
        openAll();
        for (int i = 0; i < 100; i++) {
            client("n1").propose("word").join();
        }
        String follower = group("n1").awaitLeader().join().equals(NodeId.of("n2")) ? "n3" : "n2";
        cluster.host(follower).reset("g", () -> CompletableFuture.completedFuture(null)).join();
        group(follower).awaitReady().join();

        assertThat(client(follower).read("word").join()).isEqualTo(100);
        assertThat(machines.get(follower).stateHash()).isEqualTo(machines.get("n1").stateHash());
        assertThat(root.resolve(follower).resolve("db-0")).doesNotExist();
    }

    @Test
    void backupCanBeReplayed() throws IOException {

        Path file = root.resolve("backup");
        try (Counts machine = new Counts(root.resolve("store"));
                RaftCluster real = RaftCluster.real(1)) {
            RaftGroup group = real.open("g", () -> machine).onLeader();
            group.typed(CODECS).propose("word").join();
            try (Backup backup = group.backup().join()) {
                group.typed(CODECS).propose("word").join();
                backup.saveTo(file, false);
            }
        }
        assertThat(replay(file)).isOne();
        assertThat(replay(file)).as("in a used directory").isOne();
    }

    @Test
    void groupStartsFromADatabaseImportedOnOneHost() throws Exception {
        try (RocksDB plain = RocksDB.open(root.resolve("plain").toString())) {
            plain.put(COUNTS.encodeKey("word"), COUNTS.encodeValue(41L));
            RocksStateMachine.importDatabase(plain, root.resolve("n2"));
        }
        openAll();

        assertThat(client("n1").propose("word").join()).isEqualTo(42);
        assertThat(client("n3").read("word").join()).isEqualTo(42);
    }

    @Test
    void corruptTableFileIsNotCopied() throws IOException {
        openAll();
        client("n1").propose("word").join();
        assertThat(client("n1").read("word").join()).isOne();
        group("n1").snapshot().join();
        for (Path file : Directories.list(root.resolve("n1/db-0"))) {
            if (file.toString().endsWith(".sst")) {
                try {
                    byte[] bytes = Files.readAllBytes(file);
                    bytes[5] ^= 1;
                    Files.write(file, bytes, StandardOpenOption.WRITE); // a compaction may read it
                } catch (NoSuchFileException compacted) {
                    // Only the file of the rows is rewritten, so that of the position is damaged.
                }
            }
        }

        assertThatThrownBy(() -> group("n1").backup().join().close())
                .hasMessageContaining("checksum mismatch");
        assertThat(cluster.host("n1").findings())
                .as("whether the backup or a compaction has found it")
                .anySatisfy(
                        finding -> {
                            assertThat(finding.code()).isEqualTo("STORE_CORRUPT");
                            assertThat(finding.message()).contains("checksum mismatch");
                        });
    }

    private static final class Elsewhere {
        static final Table<String, Long> HITS = Table.of("hits", Table.STRING, Table.LONG);
    }

    private StateMachine hits(boolean isDeclared) {
        return new RocksStateMachine<>(CODECS, root.resolve(UUID.randomUUID().toString())) {
            @Override
            protected List<Table<?, ?>> declaredTables() {
                return isDeclared ? List.of(Elsewhere.HITS) : super.declaredTables();
            }

            @Override
            protected Long apply(String page, Transaction tx) {
                tx.put(Elsewhere.HITS, page, 1L);
                return 1L;
            }

            @Override
            protected Long read(String page, ReadView view) {
                return view.getOrDefault(Elsewhere.HITS, page, 0L);
            }
        };
    }

    @Test
    void testkitFailsOnAnUndeclaredTableUntilItIsDeclared() {
        try (var fixture = StateMachineFixture.of(() -> hits(false), CODECS)) {
            assertThatThrownBy(() -> fixture.read("a")).hasMessageContaining("declaredTables()");
            assertThatThrownBy(() -> fixture.apply("a")).hasMessageContaining("'hits'");
        }
        try (var fixture = StateMachineFixture.of(() -> hits(true), CODECS)) {
            assertThat(fixture.apply("a")).isOne();
        }
    }

    private long replay(Path source) throws IOException {
        try (var replay =
                Replay.of(source, "g").open(() -> new Counts(root.resolve("replay")), CODECS)) {
            replay.runTo(replay.lastIndex());
            return replay.query("word");
        }
    }

    private void openAll() {
        for (String node : cluster.nodes()) {
            machines.put(node, new Counts(root.resolve(node)));
            cluster.host(node)
                    .open(
                            "g",
                            cluster.nodes().stream().map(NodeId::of).toList(),
                            machines.get(node));
        }
        cluster.nodes().forEach(node -> group(node).awaitReady().join());
    }

    private RaftGroup group(String node) {
        return cluster.host(node).group("g");
    }

    private TypedClient<String, String, Long> client(String node) {
        return group(node).typed(CODECS);
    }
}
