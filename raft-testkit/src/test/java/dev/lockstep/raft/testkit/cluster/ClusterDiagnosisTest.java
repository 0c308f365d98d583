package dev.lockstep.raft.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.testkit.diagnosis.Ledger;
import dev.lockstep.raft.testkit.diagnosis.Ledger.Bug;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.slf4j.LoggerFactory;

@Isolated
class ClusterDiagnosisTest {
    /** Its hash covers a field that a query sets. */
    private static final class Remembering extends Ledger {
        private long lastQuery;

        Remembering() {
            super(Bug.NONE);
        }

        @Override
        public Payload query(Payload query) {
            lastQuery = query.size();
            return query;
        }

        @Override
        public OptionalLong stateHash() {
            return OptionalLong.of(lastQuery);
        }
    }

    static class Fixture {
        @RaftClusterTest(simulated = true)
        void queryHaltsAReplica(RaftCluster cluster) {
            cluster.options(RaftOptions.defaults().with().compareStateEvery(5).build());
            ReplicatedGroup<Ledger> ledger = cluster.open("ledger", Remembering::new);
            ledger.on(ledger.leader().equals("n1") ? "n2" : "n1").read(Payload.of("a")).join();
            for (int i = 0; i < 20; i++) {
                ledger.onLeader().propose(Payload.of("deposit a 5")).join();
                cluster.pass(Duration.ofSeconds(1));
            }
        }

        private static ReplicatedGroup<Ledger> deposit(RaftCluster cluster, Bug bug) {
            ReplicatedGroup<Ledger> ledger = cluster.open("ledger", () -> new Ledger(bug));
            ledger.onLeader().propose(Payload.of("deposit a 5")).join();
            return ledger;
        }

        @RaftClusterTest(simulated = true)
        void snapshotThrows(RaftCluster cluster) {
            deposit(cluster, Bug.SNAPSHOT_THROWS);
        }

        @RaftClusterTest(nodes = 1)
        void writeThrowsOnRealHost(RaftCluster cluster) {
            deposit(cluster, Bug.WRITE_THROWS);
        }

        @RaftClusterTest(simulated = true)
        void fieldNotSaved(RaftCluster cluster) {
            ReplicatedGroup<Ledger> ledger = deposit(cluster, Bug.FIELD_NOT_SAVED);
            String node = ledger.leader();
            ledger.on(node).snapshot().join();
            cluster.stop(node);
            cluster.start(node);
            ledger.onLeader().propose(Payload.of("deposit a 5")).join();
            cluster.pass(Duration.ofSeconds(5));
        }
    }

    private static Throwable failureOf(String method) {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        Logger logger = (Logger) LoggerFactory.getLogger("dev.lockstep");
        Level level = logger.getLevel();
        logger.setLevel(Level.OFF);
        try {
            LauncherFactory.create()
                    .execute(
                            LauncherDiscoveryRequestBuilder.request()
                                    .selectors(
                                            selectMethod(Fixture.class, method, RaftCluster.class))
                                    .build(),
                            listener);
        } finally {
            logger.setLevel(level);
        }
        assertThat(listener.getSummary().getFailures()).hasSize(1);
        return listener.getSummary().getFailures().get(0).getException();
    }

    @ParameterizedTest
    @ValueSource(strings = {"snapshotThrows", "writeThrowsOnRealHost"})
    void failedSnapshotFailsTheTestWithItsStack(String method) throws IOException {
        Throwable failure = failureOf(method);
        Matcher kept =
                Pattern.compile(Pattern.quote(System.getProperty("java.io.tmpdir")) + "/[\\w-]+")
                        .matcher(failure.getSuppressed()[0].getMessage());
        if (kept.find()) {
            RealEnvironment.delete(Path.of(kept.group()));
        }
        assertThat(failure)
                .hasMessageContaining("cannot take a snapshot")
                .hasStackTraceContaining("(Ledger.java:");
    }

    @Test
    void haltIsExplained() {
        assertThat(failureOf("queryHaltsAReplica"))
                .hasMessageStartingWith("query() changes the state")
                .hasStackTraceContaining("STATE_DIVERGED");
    }

    @Test
    void differingResultsAreExplained() {
        assertThat(failureOf("fieldNotSaved"))
                .hasMessageStartingWith("state is missing from the snapshot")
                .hasMessageContaining("receipts");
    }
}
