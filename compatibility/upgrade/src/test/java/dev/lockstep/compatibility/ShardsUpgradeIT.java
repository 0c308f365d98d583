package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades a shard set of the release while its shards move from n1 to n4, and rolls it back while
 * they return. Hosts are killed before they change their version, and n3 stays on the release.
 *
 * <p>The checks are:
 *
 * <ul>
 *   <li>Directory: each version reads the other's snapshot, commands and host attributes, and
 *       finishes its move.
 *   <li>Keys: clients of both versions find every key on its shard, whichever version leads it.
 *   <li>Stores: they reopen in place, and are deleted from the host that has left.
 *   <li>Commands: each version's {@code lockstep} sets the hosts.
 * </ul>
 */
@Tag("long")
class ShardsUpgradeIT {
    private static final String[] NODES = {"n1", "n2", "n3", "n4"};
    private static final List<String> SHARDS =
            List.of("orders-0-of-3", "orders-1-of-3", "orders-2-of-3");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final Version current = Version.current();
    private MixedCluster cluster;
    private int batches;

    /** The host that, from its next start, needs minutes to download a shard. */
    private String throttled = "n4";

    @AfterEach
    void stopCluster() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void movesContinueAfterUpgradeAndRollback() throws Exception {
        Version released = Release.version();
        cluster = new MixedCluster(directory, "shards", ShardsHost.class, NODES);
        cluster.configure(
                node ->
                        "storage.snapshot-bytes-per-second="
                                + (node.equals(throttled) ? "1KiB" : "0"));
        cluster.configure(node -> "snapshot-chunk-bytes=16KiB");
        cluster.configure(node -> "heartbeat-interval=250ms"); // saves CPU time
        cluster.configure(node -> "transport.max-backoff=400ms"); // shortens each restart
        cluster.start(released, NODES);
        awaitSettled(List.of("n1", "n2", "n3"));
        assertThat(ask("n1", "placement")).as("every shard has keys").contains("0", "1", "2");
        write("n1");

        startMove(released, "n1", "n4");
        throttled = "n1";
        finishMove(current, "n1", "n4");

        startMove(current, "n4", "n1");
        throttled = "";
        finishMove(released, "n4", "n1");
        assertThat(cluster.outputLines())
                .as("false alarms")
                .noneMatch(
                        line -> line.matches(".*(replicas differ|STATE_DIVERGED|STATES_DIFFER).*"));
    }

    /** Leaves the old layout in the snapshots, the new one in the log, and a learner that lags. */
    private void startMove(Version version, String from, String to) throws Exception {
        for (String node : List.of(from, "n2", "n3")) {
            cluster.lockstep("snapshot", "--all-groups", "--node", node);
        }
        cluster.lockstep(version, "shards", "hosts", "n2,n3," + to, "--no-wait").requireSuccess();
        await("n2", "learners", to);
        write(to);
    }

    /** Restarts the hosts on another version. The receiver comes last, so the move has to wait. */
    private void finishMove(Version version, String from, String to) throws Exception {
        String layout = ask("n2", "layout");
        String placement = ask("n2", "placement");
        Path database = store(from, SHARDS.get(0)).database();
        cluster.kill(to, from);
        if (version.equals(current)) {
            cluster.kill("n2"); // it is not rolled back, so both versions always hold shards
            cluster.start(version, from, "n2");
        } else {
            cluster.start(version, from);
        }
        await(from, "layout", layout);
        await(from, "learners", to);
        assertThat(ask(from, "voters")).contains(from).doesNotContain(to);
        assertThat(ask(from, "placement")).isEqualTo(placement);
        assertThat(store(from, SHARDS.get(0)).database()).isEqualTo(database);
        write(from);

        cluster.start(version, to);
        awaitSettled(Stream.of("n2", "n3", to).sorted().toList());
        MixedCluster.poll(
                () -> from + " has kept a store",
                () ->
                        SHARDS.stream()
                                .noneMatch(shard -> store(from, shard).root().toFile().exists()));
        write("n3");
        for (String node : NODES) {
            assertThat(ask(node, "read")).as(node).isEqualTo("" + batches);
        }
    }

    /** Waits until each of the hosts votes in every shard and leads one. */
    private void awaitSettled(List<String> hosts) throws InterruptedException {
        for (String node : NODES) {
            await(node, "voters", hosts.toString()); // an outdated copy can be settled too
            await(node, "settled", "true");
            assertThat(ask(node, "voters")).as(node).isEqualTo(hosts.toString());
        }
        await("n2", "leaders", String.join(" ", hosts));
    }

    private void write(String node) throws InterruptedException {
        assertThat(ask(node, "write")).as("each customer's batches").isEqualTo("" + ++batches);
    }

    private void await(String node, String request, String expected) throws InterruptedException {
        MixedCluster.poll(
                () ->
                        "'%s' on %s lacks %s:%n%s"
                                .formatted(request, node, expected, cluster.host(node).output()),
                () -> ask(node, request).contains(expected));
    }

    private StoreFiles store(String node, String shard) {
        return new StoreFiles(StoreFiles.beside(cluster.data(node)).root().resolve(shard));
    }

    private String ask(String node, String request) throws InterruptedException {
        return cluster.host(node).ask(request);
    }
}
