package dev.lockstep.checks.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.lockstep.raft.testkit.cluster.SimulatedMachines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;

/**
 * Runs a scenario in each set-up, from a healthy cluster with data to a healthy cluster. A scenario
 * is either for the set-ups with shards or for the others.
 *
 * <p>The scenarios check the following:
 *
 * <ul>
 *   <li>Every full replica has applied each acknowledged write once, and no refused write. No
 *       answer is wrong.
 *   <li>Healthy hosts stay ready. They may lack a leader for 5 s after a member stops or leaves.
 *       Real hosts have no such limit, because a busy machine can cause an election. They may also
 *       report a stalled disk, or a loop that is blocked for as long as a short pause of the JVM.
 *   <li>At the steps that a scenario names, each host reports exactly the expected findings, and at
 *       the end none.
 *   <li>Shards end with even replicas and leaders, and no host keeps the log or store of a shard
 *       that has left it.
 * </ul>
 *
 * <p>{@link LifecycleTest}, {@link DeployTest} and {@link ShardsLifecycleTest} run on simulated
 * hosts under load. {@link RecoveryTest}, {@link GroupRestoreTest} and {@link ShardsRecoveryTest}
 * use real hosts and the {@code lockstep} command. {@link FullDiskTest} fills a tmpfs under real
 * hosts, in three of the set-ups. {@link VersionSwitchTest} changes an effect and an encoding, and
 * {@link ReplacementDeployTest} deploys onto new hosts.
 *
 * <p>To add a scenario, write a method over a {@link Site}, and pass it to {@link #simulated} or
 * {@link #real}. The matrix checks the voters, data, readiness and findings afterwards. {@link
 * Runbook} has the common steps, and {@link SetUp} says which nodes and groups a scenario can rely
 * on.
 */
final class Matrix {
    private static final boolean ALL =
            Boolean.getBoolean("lockstep.ci")
                    || Boolean.getBoolean("lockstep.long")
                    || System.getProperty("lockstep.lifecycle.seeds") != null
                    || System.getProperty("lockstep.lifecycle.only") != null;
    private static final int SEEDS =
            Integer.getInteger(
                    "lockstep.lifecycle.seeds", Boolean.getBoolean("lockstep.long") ? 3 : 1);

    /** A cell mostly waits: for RocksDB's syncs or, on real hosts, for elections and backups. */
    private static final int PARALLEL_CELLS = 3;

    private Matrix() {}

    interface Scenario {
        void run(Site site) throws IOException;
    }

    interface RealScenario {
        void run(Site site, RealMachines machines) throws IOException;
    }

    private interface Body {
        void run(Path root) throws IOException;
    }

    private record Cell(String name, Body body) {}

    /**
     * Runs in virtual time. A plain build runs only the given set-up, and CI others of its kind.
     */
    static List<DynamicTest> simulated(SetUp sample, Scenario scenario) {
        return simulated(ofKind(sample), SimulatedMachines::new, scenario);
    }

    /** Runs like {@link #simulated}, but lets the replicas compute different results. */
    static List<DynamicTest> simulatedWithDifferences(SetUp sample, Scenario scenario) {
        return simulatedWithDifferences(ofKind(sample), scenario);
    }

    /** Runs a scenario that fits only some set-ups. */
    static List<DynamicTest> simulatedWithDifferences(List<SetUp> setUps, Scenario scenario) {
        return simulated(setUps, SimulatedMachines::withUncheckedStateMachines, scenario);
    }

    private static List<SetUp> ofKind(SetUp sample) {
        return ALL
                ? Stream.concat(Stream.of(sample), setUps(sample.isSharded()).stream())
                        .distinct()
                        .toList()
                : List.of(sample);
    }

    private static List<DynamicTest> simulated(
            List<SetUp> setUps, LongFunction<Machines> bySeed, Scenario scenario) {
        List<Cell> cells = new ArrayList<>();
        for (SetUp setUp : selected(setUps)) {
            for (int seed = 1; seed <= SEEDS; seed++) {
                cells.add(simulatedCell(setUp, seed, bySeed, scenario));
            }
        }
        return start(cells);
    }

    /** Runs on real directories and sockets. Tag such a scenario {@code slow}. */
    static List<DynamicTest> real(RealScenario scenario) {
        return real(setUps(false), scenario);
    }

    /** Runs like {@link #real}, in the set-ups with shards. */
    static List<DynamicTest> realShards(RealScenario scenario) {
        return real(setUps(true), scenario);
    }

    /** Runs like {@link #real}, in the given set-ups. */
    static List<DynamicTest> real(List<SetUp> setUps, RealScenario scenario) {
        return start(selected(setUps).stream().map(setUp -> realCell(setUp, scenario)).toList());
    }

    /** Returns the set-ups for a scenario that fits all of them. */
    static List<SetUp> setUps() {
        return List.of(SetUp.values());
    }

    private static List<SetUp> setUps(boolean sharded) {
        return setUps().stream().filter(setUp -> setUp.isSharded() == sharded).toList();
    }

    private static List<SetUp> selected(List<SetUp> setUps) {
        String only = System.getProperty("lockstep.lifecycle.only", "");
        List<SetUp> selected =
                Stream.of(SetUp.values()).filter(setUp -> setUp.name().startsWith(only)).toList();
        assertThat(selected).as("set-ups that start with '%s'", only).isNotEmpty();
        return selected.stream().filter(setUps::contains).toList();
    }

    private static Cell simulatedCell(
            SetUp setUp, long seed, LongFunction<Machines> bySeed, Scenario scenario) {
        return new Cell(
                setUp + ", seed " + seed,
                root -> {
                    try (Machines machines = bySeed.apply(seed)) {
                        run(setUp, machines, root, scenario);
                    }
                });
    }

    private static Cell realCell(SetUp setUp, RealScenario scenario) {
        return new Cell(
                setUp.toString(),
                root -> {
                    try (RealMachines machines = new RealMachines(root)) {
                        run(setUp, machines, root, site -> scenario.run(site, machines));
                    }
                });
    }

    private static void run(SetUp setUp, Machines machines, Path root, Scenario scenario)
            throws IOException {
        try (Site site = new Site(setUp, machines, root.resolve("stores"))) {
            site.bootstrap();
            scenario.run(site);
            site.checkHealthy();
        }
    }

    private static List<DynamicTest> start(List<Cell> cells) {
        ExecutorService threads = Executors.newFixedThreadPool(PARALLEL_CELLS);
        List<DynamicTest> tests = new ArrayList<>();
        for (Cell cell : cells) {
            Future<Void> result = threads.submit(() -> runInDirectory(cell.body()));
            tests.add(dynamicTest(cell.name(), () -> await(cell.name(), result)));
        }
        threads.shutdown();
        return tests;
    }

    private static Void runInDirectory(Body body) throws IOException {
        Path root = Files.createTempDirectory("lockstep-lifecycle-");
        try {
            body.run(root);
            return null;
        } finally {
            Node.delete(root);
        }
    }

    /** Maven reports a dynamic test by its number, so a failure repeats the name. */
    private static void await(String name, Future<?> result) throws InterruptedException {
        try {
            result.get();
        } catch (ExecutionException e) {
            throw new AssertionError("failed in " + name, e.getCause());
        }
    }
}
