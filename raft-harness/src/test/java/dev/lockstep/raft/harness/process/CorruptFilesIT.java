package dev.lockstep.raft.harness.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.harness.client.Await;
import dev.lockstep.raft.harness.client.NodeClient;
import dev.lockstep.raft.harness.client.NodeStatus;
import dev.lockstep.raft.harness.client.Outcome;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Corrupts the files of a stopped node one at a time, at random offsets: flips a bit, truncates the
 * file or deletes it. The rounds cover each kind of file first, then each kind in every mode, then
 * any file. {@code -Dlockstep.damages=N} sets the number of rounds, and {@code -Dlockstep.seed=S}
 * the seed.
 *
 * <p>The node must recover, reset itself, or refuse to start with an error that names the file and
 * a remedy that works. An unknown kind of file fails the test.
 */
@Timeout(value = 2, unit = TimeUnit.HOURS) // each wait has a bound of its own
@Tag("long")
class CorruptFilesIT {
    private static final long SEED = Long.getLong("lockstep.seed", 1);
    private static final int ROUNDS =
            Integer.getInteger("lockstep.damages", Boolean.getBoolean("lockstep.long") ? 10 : 3);
    private static final long WRITES = 50;

    /** A state that can't be restored stops its replica until the next start. */
    private static final String WHEN_REOPENED = "When reopened, ";

    /** Small enough for several segments, spare ones and snapshots within seconds. */
    @RegisterExtension
    private final ClusterExtension extension =
            new ClusterExtension(
                    "--segment-bytes=65536", "--snapshot-bytes=131072", "--kept-log-bytes=16384");

    private final Random random = new Random(SEED);
    private final Set<String> done = new TreeSet<>();
    private final List<String> ends = new ArrayList<>();
    private ScriptedCluster cluster;
    private RecordedLoad load;

    @Test
    void nodeRecoversOrReportsLossAndRejoinsAfterAnyFileCorruption() throws Exception {
        cluster = extension.cluster();
        long beginNanos = System.nanoTime();
        try (RecordedLoad started = cluster.startLoad()) {
            load = started;
            for (int round = 0; round < ROUNDS; round++) {
                ScriptedNode victim = cluster.nodes().get(round % cluster.nodes().size());
                load.awaitProgress(cluster.nodes(), WRITES);
                awaitSnapshot(victim);
                corruptAndStart(victim);
            }
            load.check(cluster.nodes());
        } finally {
            System.out.printf(
                    "CorruptFilesIT: seed %d, %d corruptions, %.1f s:%n%s%n",
                    SEED,
                    ends.size(),
                    (System.nanoTime() - beginNanos) / 1e9,
                    String.join("\n", ends));
        }
    }

    private static void awaitSnapshot(ScriptedNode node) throws InterruptedException {
        Await.until(
                () -> node + " takes no snapshot",
                () -> {
                    try (NodeClient client = node.client()) {
                        return client.command("RAFT.SNAPSHOT") instanceof Outcome.Done;
                    }
                });
    }

    private void corruptAndStart(ScriptedNode victim) throws Exception {
        victim.stop();
        FileCorruption corruption = next(victim.data());
        String what = victim + ": " + corruption.apply(random);
        try {
            load.awaitProgress(cluster.others(victim), WRITES);
            cluster.launch(victim);
            ends.add(what + ": " + awaitEnd(victim, corruption));
            cluster.awaitCaughtUp(victim);
            load.awaitProgress(cluster.nodes(), WRITES);
        } catch (AssertionError e) {
            throw new AssertionError("seed " + SEED + ", " + what + ": " + e.getMessage(), e);
        }
    }

    private FileCorruption next(Path directory) throws Exception {
        List<FileCorruption> all = FileCorruption.all(directory);
        List<FileCorruption> from =
                Stream.of(
                                all.stream()
                                        .filter(corruption -> !done.contains(corruption.kind())),
                                all.stream()
                                        .filter(
                                                corruption ->
                                                        !done.contains(corruption.kindAndMode())),
                                all.stream())
                        .map(Stream::toList)
                        .filter(some -> !some.isEmpty())
                        .findFirst()
                        .orElseThrow();
        FileCorruption chosen = from.get(random.nextInt(from.size()));
        done.add(chosen.kind());
        done.add(chosen.kindAndMode());
        return chosen;
    }

    /**
     * Waits for the node to recover, and applies the remedy that its error names if it does not.
     */
    private String awaitEnd(ScriptedNode victim, FileCorruption corruption) throws Exception {
        Await.until(
                () -> victim + " neither responds nor exits",
                () -> !victim.isRunning() || victim.status() != null);
        if (!victim.isRunning()) {
            String output = victim.log().tail(1);
            assertThat(output)
                    .containsPattern("LOG_GAP|LOG_CORRUPT|SNAPSHOT_CORRUPT")
                    .contains(corruption.file().getFileName().toString())
                    .contains(
                            "keep this directory elsewhere, remove this node from its groups and add");
            victim.quarantine();
            cluster.start(victim);
            assertThat(victim.awaitFault().fault()).startsWith("AMNESIA");
            cluster.replace(victim);
            return "refused (" + output + "); a member again with an empty directory";
        }
        NodeStatus status =
                victim.awaitStatus(
                        "healthy, or reporting what it lost",
                        now -> isHealthy(now) || namesRecoveryStep(now.fault()));
        if (isHealthy(status)) {
            return "it serves";
        }
        assertThat(status.fault())
                .containsPattern("^(LOG_GAP|LOG_CORRUPT|SNAPSHOT_CORRUPT)")
                .matches(corruption::isNamedIn, "names the corrupt file");
        if (status.fault().contains(WHEN_REOPENED)) {
            victim.stop();
            cluster.start(victim);
            return "stopped (" + status.fault() + "); then " + awaitEnd(victim, corruption);
        }
        cluster.replace(victim);
        return "it was reset (" + status.fault() + "); a member again";
    }

    private static boolean namesRecoveryStep(String fault) {
        return fault.contains("was reset with a new incarnation") || fault.contains(WHEN_REOPENED);
    }

    private static boolean isHealthy(NodeStatus status) {
        return status.fault().isEmpty() && !status.leader().isEmpty() && status.applied() > 0;
    }
}
