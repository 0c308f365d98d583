package dev.lockstep.raft.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.testkit.diagnosis.Ledger;
import dev.lockstep.raft.testkit.diagnosis.Ledger.Bug;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.slf4j.LoggerFactory;

@Tag("slow")
class ClusterDiagnosisTest {
    static class Fixture {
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
    void differingResultsAreExplained() {
        assertThat(failureOf("fieldNotSaved"))
                .hasMessageStartingWith("state is missing from the snapshot")
                .hasMessageContaining("receipts");
    }
}
