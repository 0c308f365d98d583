package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A release that cannot read a row halts on its first host, and the other release recovers. */
class UnreadableRowsTest {
    private static final Codecs<String, String, Long> CODECS =
            new Codecs<>(Table.STRING, Table.STRING, Table.LONG);

    @TempDir Path root;
    private final RaftCluster cluster =
            RaftCluster.simulated(3, 1)
                    .options(
                            RaftOptions.defaults()
                                    .with()
                                    .snapshotEntries(20)
                                    .keptLogBytes(0)
                                    .build());
    private final Map<String, Plans> machines = new HashMap<>();

    private static final class Plans extends RocksStateMachine<String, String, Long> {
        private final Table<String, String> plans;

        Plans(Path directory, String... words) {
            super(CODECS, directory);
            plans = new Words(words).table();
        }

        @Override
        protected Long apply(String plan, Transaction tx) {
            tx.put(plans, plan, plan);
            return 0L;
        }

        @Override
        protected Long read(String unused, ReadView view) {
            return view.scan(plans).count();
        }
    }

    @BeforeEach
    void start() {
        cluster.nodes().forEach(node -> open(node, "free", "paid"));
        cluster.nodes().forEach(node -> group(node).awaitReady().join());
        group("n3").typed(CODECS).propose("free").join();
    }

    @AfterEach
    void close() {
        try {
            cluster.close();
        } finally {
            machines.values().forEach(Plans::close);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void ownStoreIsChecked(boolean hasSnapshot) {
        group("n3").typed(CODECS).propose("paid").join();
        if (hasSnapshot) {
            group("n3").snapshot().join();
        }
        restart("free");
        assertHalts("its store");
        assertRecovers();
    }

    @Test
    void checkpointFromAPeerIsChecked() {
        restart("free");
        group("n3").awaitReady().join();
        cluster.stop("n3");
        for (int i = 0; i < 100; i++) {
            group("n1").typed(CODECS).propose("paid").join();
        }
        machines.get("n3").close();
        cluster.start("n3");
        open("n3", "free");
        assertHalts("the snapshot that it restored");
        assertThat(root.resolve("n3/ACTIVE")).hasContent("db-0");
        assertRecovers();
    }

    @Test
    void rowThatWasNeverReadableIsAFindingAfterEveryRestart() {
        group("n3").typed(CODECS).propose("gold").join();
        for (int start = 0; start < 2; start++) {
            restart("free", "paid");
            group("n3").awaitReady().join();
            assertThat(cluster.host("n3").findings())
                    .filteredOn(finding -> finding.message().contains("plans[gold]"))
                    .singleElement()
                    .satisfies(finding -> assertThat(finding.group()).isEqualTo("g"));
        }
    }

    private void assertHalts(String where) {
        cluster.waitUntil("n3 halts", () -> group("n3").status().fault() != null);
        Fault fault = group("n3").status().fault();
        assertThat(fault.code()).isEqualTo(Fault.Code.STATE_MACHINE_FAILED);
        assertThat(fault.message())
                .contains(where, "plans[paid]", "unknown word paid", "roll back")
                .doesNotContain("reset");
        assertThat(cluster.host("n3").health().isReady()).isFalse();
    }

    private void assertRecovers() {
        restart("free", "paid");
        group("n3").awaitReady().join();
        assertThat(group("n3").typed(CODECS).read("").join()).isEqualTo(2);
    }

    private void restart(String... words) {
        cluster.stop("n3");
        machines.get("n3").close();
        cluster.start("n3");
        open("n3", words);
    }

    private void open(String node, String... words) {
        machines.put(node, new Plans(root.resolve(node), words));
        cluster.host(node)
                .open("g", cluster.nodes().stream().map(NodeId::of).toList(), machines.get(node));
    }

    private RaftGroup group(String node) {
        return cluster.host(node).group("g");
    }
}
