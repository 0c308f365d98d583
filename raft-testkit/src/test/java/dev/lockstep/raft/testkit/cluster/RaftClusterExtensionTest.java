package dev.lockstep.raft.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.testkit.machines.Sum;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;
import org.slf4j.LoggerFactory;

/** Runs test classes through JUnit and checks their outcomes. */
@Isolated
class RaftClusterExtensionTest {
    /** The cluster that each fixture test received, by test name. */
    private static final ConcurrentMap<String, RaftCluster> GOT = new ConcurrentHashMap<>();

    /** The expected failures are logged as errors. */
    @BeforeAll
    static void silence() {
        if (LoggerFactory.getLogger("dev.lockstep") instanceof Logger logger) {
            logger.setLevel(Level.OFF);
        }
    }

    private static TestExecutionSummary run(Class<?> tests) {
        GOT.clear();
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherDiscoveryRequest request =
                LauncherDiscoveryRequestBuilder.request()
                        .selectors(selectClass(tests))
                        .configurationParameter("junit.jupiter.execution.parallel.enabled", "true")
                        .configurationParameter(
                                "junit.jupiter.execution.parallel.mode.default", "concurrent")
                        .build();
        LauncherFactory.create().execute(request, listener);
        return listener.getSummary();
    }

    private static List<Throwable> failures(Class<?> tests) {
        return run(tests).getFailures().stream()
                .map(TestExecutionSummary.Failure::getException)
                .toList();
    }

    private static String evidence(Throwable failure) {
        return Arrays.toString(failure.getSuppressed());
    }

    @RaftClusterTest(simulated = true)
    static class OwnFixture {
        private final RaftCluster ofConstructor;

        OwnFixture(RaftCluster cluster) {
            ofConstructor = cluster;
        }

        @BeforeEach
        void open(RaftCluster cluster) {
            assertThat(cluster).isSameAs(ofConstructor);
        }

        @RepeatedTest(3)
        void one(RaftCluster cluster) {
            assertThat(cluster).isSameAs(ofConstructor);
            GOT.put(cluster.diagnostics(), cluster);
        }

        @RaftClusterTest(nodes = 1, simulated = true, seed = 5)
        void nearest(RaftCluster cluster) {
            assertThat(cluster.nodes()).hasSize(1);
            assertThat(cluster.diagnostics()).contains("seed 5");
            GOT.put("nearest", cluster);
        }
    }

    @Test
    void eachTestGetsItsOwnClusterFromTheNearestAnnotation() {
        assertThat(failures(OwnFixture.class)).isEmpty();
        assertThat(Set.copyOf(GOT.values())).hasSize(4);
    }

    @RaftClusterTest(nodes = 1)
    static class SharedFixture {
        @BeforeAll
        static void take(RaftCluster cluster) {
            GOT.put("class", cluster);
            cluster.open("sum", Sum::new);
        }

        @Test
        void one(RaftCluster cluster) {
            GOT.put("one", cluster);
            assertThat(cluster.host("n1").group("sum")).isNotNull();
        }

        @Nested
        class Inner {
            @Test
            void two(RaftCluster cluster) {
                GOT.put("two", cluster);
                assertThat(cluster.host("n1").group("sum")).isNotNull();
            }
        }
    }

    @Test
    void testsShareTheClusterOfTheirClass() {
        assertThat(failures(SharedFixture.class)).isEmpty();
        assertThat(GOT).hasSize(3);
        assertThat(new HashSet<>(GOT.values())).hasSize(1);
        assertThat(directory(GOT.get("class").diagnostics())).doesNotExist();
    }

    private static Path directory(String evidence) {
        Matcher path = Pattern.compile("kept in ([^;]+);").matcher(evidence);
        assertThat(path.find()).as(evidence).isTrue();
        return Path.of(path.group(1));
    }

    static class FailingFixture {
        @RaftClusterTest(nodes = 1)
        void real(RaftCluster cluster) {
            cluster.open("sum", Sum::new).leader();
            throw new IllegalStateException("real");
        }

        @RaftClusterTest(nodes = 1, simulated = true)
        void simulated(RaftCluster cluster) {
            cluster.open("sum", Sum::new).leader();
            throw new IllegalStateException("simulated");
        }
    }

    @Test
    void failureNamesTheKeptDirectoryOrTheSeed() throws Exception {
        List<Throwable> failures = new ArrayList<>(failures(FailingFixture.class));
        assertThat(failures).hasSize(2);
        failures.sort((one, other) -> one.getMessage().compareTo(other.getMessage()));
        Path kept = directory(evidence(failures.get(0)));
        assertThat(kept.resolve("n1/identity")).exists();
        RealEnvironment.delete(kept);
        assertThat(evidence(failures.get(1))).contains("seed ", "n1 is started");
        assertThat(Files.exists(kept)).isFalse();
    }

    static class StoppedFixture {
        @RaftClusterTest(nodes = 1, simulated = true)
        void passesThoughItsStateMachineThrew(RaftCluster cluster) {
            ReplicatedGroup<Sum> sum =
                    cluster.open(
                            "sum",
                            () ->
                                    new Sum() {
                                        @Override
                                        public Payload apply(Command command) {
                                            throw new IllegalStateException("poison");
                                        }
                                    });
            var unused = sum.onLeader().propose(Payload.of(1)).exceptionally(e -> Payload.EMPTY);
            cluster.waitUntil("it stopped", () -> sum.on("n1").status().role() == Role.HALTED);
        }
    }

    @Test
    void haltedReplicaFailsTheTest() {
        assertThat(failures(StoppedFixture.class))
                .singleElement()
                .asString()
                .contains("a replica has stopped: sum on n1", "poison");
    }

    static class KilledNodeFixture extends StoppedFixture {
        @Override
        @RaftClusterTest(nodes = 1, simulated = true)
        void passesThoughItsStateMachineThrew(RaftCluster cluster) {
            super.passesThoughItsStateMachineThrew(cluster);
            cluster.kill("n1");
        }
    }

    @Test
    void haltedReplicaFailsTheTestEvenIfItsNodeIsDown() {
        assertThat(failures(KilledNodeFixture.class))
                .singleElement()
                .asString()
                .contains("a replica has stopped: sum on n1", "poison");
    }

    private static final CountDownLatch ENDED = new CountDownLatch(1);

    static class BusyFixture extends StoppedFixture {
        @Override
        @RaftClusterTest(nodes = 1, simulated = true)
        void passesThoughItsStateMachineThrew(RaftCluster cluster) {
            super.passesThoughItsStateMachineThrew(cluster);
            CountDownLatch begun = new CountDownLatch(1);
            Thread busy =
                    new Thread(
                            () ->
                                    cluster.waitUntil(
                                            "the test has ended",
                                            () -> {
                                                begun.countDown();
                                                return awaited(ENDED);
                                            }));
            busy.start();
            assertThat(awaited(begun)).isTrue();
        }
    }

    private static boolean awaited(CountDownLatch latch) {
        try {
            return latch.await(20, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void failureToCloseTheClusterHidesNoTestFailure() {
        List<Throwable> failures = failures(BusyFixture.class);
        ENDED.countDown();
        assertThat(failures).singleElement().asString().contains("a replica has stopped");
        assertThat(evidence(failures.get(0))).contains("did not close cleanly");
    }

    static class StuckFixture {
        @RaftClusterTest(nodes = 1, simulated = true)
        void waitsForWhatDoesNotMoveTime(RaftCluster cluster) {
            RaftGroup own = cluster.host("n1").open("own", new Sum());
            CompletableFuture.allOf(own.awaitLeader()).join();
        }
    }

    /** Nothing else would ever end it. */
    @Test
    @Timeout(60)
    @Tag("slow")
    void blockedTestIsReleasedAndFails() {
        List<Throwable> failures = failures(StuckFixture.class);
        assertThat(failures).hasSize(1);
        assertThat(evidence(failures.get(0))).contains("wait with RaftCluster.join");
    }

    @Test
    @Timeout(60)
    @Tag("slow")
    void timeoutAfterAReleaseSaysWhyTheHostsAreClosed() {
        try (RaftCluster cluster = RaftCluster.simulated(1, 1)) {
            ReplicatedGroup<Sum> sum = cluster.open("sum", Sum::new);
            assertThatThrownBy(CompletableFuture.allOf(sum.on("n1").awaitLeader())::join)
                    .hasMessageContaining("wait with RaftCluster.join");
            // The watchdog holds the cluster until it has closed the hosts.
            await().untilAsserted(
                            () ->
                                    assertThatThrownBy(sum::leader)
                                            .hasMessageContaining(
                                                    "The hosts were closed, because virtual time"));
        }
    }

    static class WrongFixture {
        @RaftClusterTest(seed = 3)
        void seedWithoutSimulation(RaftCluster cluster) {}

        @RaftClusterTest(nodes = 0)
        void noNodes(RaftCluster cluster) {}

        @Test
        @ExtendWith(RaftClusterExtension.class)
        void noAnnotation(RaftCluster cluster) {}
    }

    @Test
    void misuseHasClearErrors() {
        assertThat(failures(WrongFixture.class).toString())
                .contains(
                        "a seed, which requires a simulated cluster",
                        "1 to 9 nodes, not 0",
                        "needs @RaftClusterTest on its method or its class");
    }
}
