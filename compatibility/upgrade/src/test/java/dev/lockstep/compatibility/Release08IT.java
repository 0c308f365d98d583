package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.compatibility.PausingCounter.Behavior;
import dev.lockstep.raft.model.MembershipChange.Action;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Writes data while n1 and n3 run release 0.8 and n2 runs this version. Then all are killed, and
 * each starts with the other version.
 *
 * <p>The checks are:
 *
 * <ul>
 *   <li>Swaps: each version's leader keeps the old voter while the new one is not ready. The other
 *       version's leader ends that swap: after a rollback, by the removal alone. Every request is
 *       forwarded between the versions.
 *   <li>Deleted rows: each version opens a store that the other has compacted, and adds to the
 *       other's count of deleted bytes.
 *   <li>ShedLock: each version's provider honors the other's entries, which have no TTL.
 * </ul>
 */
class Release08IT {
    private static final List<String> PAIR = List.of("n1", "n2");
    private static final String NEWCOMER = "n3";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private CoordinationCluster cluster;

    @AfterEach
    void stopCluster() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void swapsDeletedRowsAndLocksSurviveUpgradeAndRollback() throws Exception {
        Version released = Release.EIGHTH.version();
        cluster = new CoordinationCluster(directory, "eighth", MembersHost.class, "n1", "n2", "n3");
        var locks = new RemoteLocks(cluster);
        cluster.configure(node -> "proposal-timeout=50s");
        cluster.configure(node -> "transport.max-backoff=400ms"); // shortens each restart
        for (String leader : PAIR) {
            String group = "groups.swap-" + leader;
            cluster.configure(
                    node -> group + ".proposal-timeout=" + (node.equals(leader) ? "50s" : "4s"));
            cluster.configure(node -> node.equals(leader) ? "" : group + ".election-priority=0");
        }
        start(released, Version.current());
        for (String node : PAIR) {
            leaveWaitingSwap(node);
            leaveDeletedRows(node);
            locks.share(node, other(node));
            locks.assertReply(node, "end-with-short-ttl ended-" + node, true);
        }

        cluster.kill("n1", "n2", "n3");
        start(Version.current(), released);

        for (String node : PAIR) {
            assertSwapEnds(node);
            assertCountContinues(node);
        }
        for (String node : PAIR) {
            for (String job : List.of("held-n1", "held-n2", "kept-n1", "kept-n2")) {
                locks.assertReply(node, "lock " + job, false);
            }
            locks.assertReply(node, "exists ended-" + node, true);
            locks.assertReply(node, "lock ended-" + node, true);
        }
    }

    private void start(Version odd, Version even) throws Exception {
        cluster.startWithoutWaiting(odd, "n1");
        cluster.startWithoutWaiting(even, "n2");
        cluster.startWithoutWaiting(odd, "n3");
        assertThat(cluster.host("n2").awaitReply())
                .as("the version of Lockstep")
                .isNotIn(cluster.host("n1").awaitReply(), cluster.host("n3").awaitReply());
    }

    /** One of two voters is no majority, so the swap cannot proceed at its deadline. */
    private void leaveWaitingSwap(String founder) throws Exception {
        RemoteReplica leader = RemoteReplica.ofFounder(cluster, "swap-" + founder, founder);
        RemoteReplica leaving = leader.on(other(founder));
        leader.open(Behavior.CORRECT);
        leaving.open(Behavior.CORRECT);
        leader.await("ready", "standing");
        assertThat(leader.ask("propose", "")).isEqualTo("1");
        leaving.change(Action.ADD_VOTER, "voter");

        leader.on(NEWCOMER).open(Behavior.PAUSES_IN_APPLY);
        leaving.await("REFUSED: .*learner n3.*", "swap", NEWCOMER, leaving.node());
        leader.on(NEWCOMER).awaitRole("learner.*");
        leaving.awaitRole("voter");
    }

    private void assertSwapEnds(String founder) throws Exception {
        RemoteReplica leader = RemoteReplica.ofFounder(cluster, "swap-" + founder, founder);
        RemoteReplica leaving = leader.on(other(founder));
        RemoteReplica newcomer = leader.on(NEWCOMER);
        leader.open(Behavior.CORRECT);
        leaving.open(Behavior.CORRECT);
        newcomer.open(Behavior.CORRECT);
        newcomer.await("1", "read");
        if (founder.equals("n2")) { // rolled back, so its leader refuses to add the voter again
            newcomer.awaitRole("voter");
            leaving.change(Action.REMOVE, "absent|changing");
        }

        CoordinationCluster.poll(
                () ->
                        "the swap of "
                                + leader.group()
                                + " did not end. The logs are in "
                                + directory,
                () -> {
                    leaving.ask("swap", NEWCOMER, leaving.node());
                    return leader.ask("member", leaving.node()).matches("absent|changing");
                });
        leaving.awaitRole("absent");
        newcomer.awaitRole("voter");
        assertThat(newcomer.ask("propose", "")).isEqualTo("2");
    }

    /** The second deletion is a quarter of the files, which is too little for a compaction. */
    private void leaveDeletedRows(String node) throws Exception {
        RemoteReplica archive = openArchive(node);
        proposeAndSync(archive, "fill", Archive.DOCUMENTS);
        proposeAndSync(archive, "50", 50);
        awaitCompaction(archive, 50);
        proposeAndSync(archive, "12", 38);
    }

    /** The third deletion is too little as well, unless the second one is added to it. */
    private void assertCountContinues(String node) throws Exception {
        RemoteReplica archive = openArchive(node);
        archive.await("38", "read");
        assertThat(storedDocuments(archive)).isGreaterThanOrEqualTo(50);
        proposeAndSync(archive, "8", 30);
        awaitCompaction(archive, 30);
        archive.await("30", "read");
    }

    private RemoteReplica openArchive(String node) throws Exception {
        RemoteReplica archive = RemoteReplica.ofFounder(cluster, "archive-" + node, node);
        archive.open("archive");
        return archive;
    }

    private void proposeAndSync(RemoteReplica archive, String command, int left) throws Exception {
        assertThat(archive.ask("propose", command)).isEqualTo(Integer.toString(left));
        cluster.lockstep("snapshot", "--group", archive.group(), "--node", archive.node());
    }

    /** The small rows take the space of up to two documents. */
    private void awaitCompaction(RemoteReplica archive, int documents) throws Exception {
        CoordinationCluster.poll(
                () ->
                        archive.group()
                                + " has the size of "
                                + storedDocuments(archive)
                                + " documents",
                () -> storedDocuments(archive) <= documents + 2);
    }

    private long storedDocuments(RemoteReplica archive) {
        Path store =
                StoreFiles.beside(cluster.data(archive.node())).root().resolve(archive.group());
        try {
            return StoreFiles.tables(new StoreFiles(store).database()).stream()
                            .mapToLong(table -> table.toFile().length())
                            .sum()
                    / Archive.DOCUMENT_BYTES;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String other(String node) {
        return PAIR.get(1 - PAIR.indexOf(node));
    }
}
