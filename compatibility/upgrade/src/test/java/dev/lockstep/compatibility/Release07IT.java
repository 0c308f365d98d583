package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.MembershipChange.Action;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Writes data while n1 runs release 0.7 and n2 runs this version. Then both are killed, n1 is
 * upgraded, and n2 is rolled back.
 *
 * <p>The checks are:
 *
 * <ul>
 *   <li>ShedLock: each version's provider honors the other's entries. The TTL that 0.7 gives an
 *       entry deletes it, unless the lock has been taken again.
 *   <li>Groups from the {@code restore-group} of 0.7: they have the backup's data and take a
 *       member, whether or not 0.7 has started them. One whose group still exists halts.
 *   <li>Row evidence: each version opens the other's store, but not with a stricter decoder.
 * </ul>
 */
class Release07IT {
    private static final List<String> NODES = List.of("n1", "n2");
    private static final String WORDS = "first," + Words.OBSOLETE;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private Version released;
    private CoordinationCluster cluster;
    private RemoteLocks locks;

    @AfterEach
    void stopCluster() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void locksRestoredGroupsAndRowEvidenceSurviveUpgradeAndRollback() throws Exception {
        released = Release.SEVENTH.version();
        cluster = new CoordinationCluster(directory, "seventh", MembersHost.class, "n1", "n2");
        locks = new RemoteLocks(cluster);
        cluster.configure(node -> "proposal-timeout=50s");
        cluster.configure(node -> "transport.max-backoff=400ms"); // shortens each restart
        startPair(released, Version.current());
        RemoteReplica started = backUp("started", "n1");
        RemoteReplica unstarted = backUp("unstarted", "n1");
        RemoteReplica surviving = backUp("surviving", "n2");

        cluster.kill("n1");
        restoreOnFirstNode(started);
        cluster.startWithoutWaiting(released, "n1");
        cluster.host("n1").awaitReply();
        started.open("words");
        assertThat(started.ask("propose", "restored")).isEqualTo(WORDS + ",restored");
        for (String node : NODES) {
            fill("closed-" + node, node).ask("close"); // records a sample
            snapshot(fill("crashed-" + node, node).group(), node); // syncs the written rows
            // The provider of 0.7 omits the TTL silently until the group accepts one.
            locks.awaitReply(node, "accepts-ttl probe", true);
            locks.share(node, other(node));
        }
        leaveShortTtls();

        cluster.kill("n1", "n2");
        restoreOnFirstNode(unstarted, surviving);
        startPair(Version.current(), released);
        cluster.lockstep("transfer", "n1", "--group=coordination"); // the leader expires entries

        assertOpensAndTakesAMember(started, WORDS + ",restored");
        assertOpensAndTakesAMember(unstarted, WORDS);
        assertRestoredReplicaYieldsTo(surviving);
        for (String node : NODES) {
            assertEvidenceIsRead("closed-" + node, node);
            assertEvidenceIsRead("crashed-" + node, node);
        }
        assertOnlyEndedLocksExpire();
    }

    private void startPair(Version first, Version second) throws Exception {
        cluster.startWithoutWaiting(first, "n1");
        cluster.startWithoutWaiting(second, "n2");
        assertThat(cluster.host("n1").awaitReply())
                .as("the version of Lockstep")
                .isNotEqualTo(cluster.host("n2").awaitReply());
    }

    /** The TTLs are ten seconds long, and that of the retaken lock would end first. */
    private void leaveShortTtls() throws Exception {
        locks.assertReply("n1", "end-with-short-ttl retaken", true);
        locks.assertReply("n2", "lock retaken", true);
        locks.assertReply("n1", "end-with-short-ttl in-snapshot", true);
        NODES.forEach(node -> snapshot("coordination", node));
        locks.assertReply("n1", "end-with-short-ttl in-log", true);
    }

    private void assertOnlyEndedLocksExpire() throws Exception {
        for (String node : NODES) {
            locks.awaitReply(node, "exists in-snapshot", false);
            locks.awaitReply(node, "exists in-log", false);
            for (String job : List.of("retaken", "held-n1", "held-n2", "kept-n1", "kept-n2")) {
                locks.assertReply(node, "lock " + job, false);
            }
        }
    }

    private RemoteReplica fill(String group, String node) throws Exception {
        RemoteReplica replica = RemoteReplica.ofFounder(cluster, group, node);
        replica.open("words");
        assertThat(replica.ask("propose", "first")).isEqualTo("first");
        assertThat(replica.ask("propose", Words.OBSOLETE)).isEqualTo(WORDS);
        return replica;
    }

    private void snapshot(String group, String node) {
        cluster.lockstep("snapshot", "--group", group, "--node", node);
    }

    /** Creates a group whose backup lacks its last word. */
    private RemoteReplica backUp(String group, String node) throws Exception {
        RemoteReplica replica = fill(group, node);
        cluster.lockstep("backup", backupOf(group).toString(), "--group", group);
        assertThat(replica.ask("propose", "later")).isEqualTo(WORDS + ",later");
        return replica;
    }

    private Path backupOf(String group) {
        return directory.resolve(group + ".backup");
    }

    private void restoreOnFirstNode(RemoteReplica... replicas) throws Exception {
        Path data = cluster.data("n1");
        Path retired = Files.createTempDirectory(directory, "retired");
        Path source = Files.move(data, retired.resolve("data"));
        List<Object> words =
                new ArrayList<>(
                        List.of("restore-group", source, "--into", data, "--replace", "--yes"));
        for (RemoteReplica replica : replicas) {
            String group = replica.group();
            words.addAll(List.of("--group", group, "--from", backupOf(group)));
            Path store = StoreFiles.beside(data).root().resolve(group);
            if (Files.exists(store)) {
                Files.move(store, retired.resolve(group));
            }
        }
        released.storageTool(words.toArray());
    }

    private static void assertOpensAndTakesAMember(RemoteReplica restored, String words)
            throws Exception {
        RemoteReplica member = restored.on("n2");
        member.open("words");
        restored.open("words");
        restored.await(words, "read");
        member.change(Action.ADD_VOTER, "voter");
        assertThat(member.ask("propose", "joined")).isEqualTo(words + ",joined");
        member.await(words + ",joined", "read");
    }

    /** Only the mark in its UUID tells a restored group from a recovered one, which would win. */
    private static void assertRestoredReplicaYieldsTo(RemoteReplica surviving) throws Exception {
        surviving.open("words");
        surviving.await(WORDS + ",later", "read");
        RemoteReplica restored = surviving.on("n1");
        restored.open("words");
        restored.await("FOUNDING_MISMATCH.*still has a leader.*", "standing");
        surviving.await(WORDS + ",later", "read");
    }

    /** The strict release would only warn if the other version's evidence were ignored. */
    private void assertEvidenceIsRead(String group, String node) throws Exception {
        RemoteReplica replica = RemoteReplica.ofFounder(cluster, group, node);
        replica.open("strict-words");
        replica.await("STATE_MACHINE_FAILED.*in the table 'words'.*", "standing");
        replica.open("words");
        replica.await(WORDS, "read");
    }

    private static String other(String node) {
        return NODES.get(1 - NODES.indexOf(node));
    }
}
