package dev.lockstep.checks.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.shards.Shards;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** Restores one group or shard, in every {@link SetUp} and with the CLI. */
@Tag("slow")
class GroupRestoreTest {
    @TestFactory
    List<DynamicTest> groupWithoutAFullReplicaIsRestoredAndTheOthersKeepTheirWrites() {
        return Matrix.real(Matrix.setUps(), GroupRestoreTest::restore);
    }

    private static void restore(Site site, RealMachines machines) throws IOException {
        String group = site.voters.keySet().iterator().next();
        List<String> voters = List.copyOf(site.voters.get(group));
        String first = voters.get(0);
        Path directory = machines.directory(first);
        Path backup = directory.resolveSibling("group.backup");
        site.eventually(() -> machines.lockstep("backup --group " + group, backup).exits(0));
        GroupStatus lost = site.replica(group).status();
        site.voters.keySet().stream().skip(1).forEach(site::write);

        site.running().forEach(site::expectUnready);
        for (String node : voters) {
            site.stop(node);
            drop(machines, node, group);
            Node.delete(directory.resolveSibling("stores").resolve(node).resolve(group));
        }
        for (String node : voters.subList(1, voters.size())) {
            site.start(node);
        }
        // The other groups serve while the restore runs.
        String second = voters.get(1);
        site.groupsOf(second).stream()
                .skip(1)
                .forEach(other -> site.write(() -> site.host(second).group(other)));

        Path old = Files.move(directory, directory.resolveSibling("retired"));
        machines.lockstep(
                        "storage restore-group --yes --group " + group,
                        old,
                        "--into",
                        directory,
                        "--from",
                        backup)
                .exits(0);
        site.start(first);
        site.awaitReady(first);
        GroupStatus restored = site.replica(group).status();
        assertThat(restored.term()).isGreaterThan(lost.term() + 1_000_000);
        assertThat(restored.lastIndex()).isGreaterThan(lost.lastIndex() + 1_000_000);
        growAgain(site, machines, group, voters);
    }

    /** Gives a group that is restored on its first voter the other voters again. */
    private static void growAgain(
            Site site, RealMachines machines, String group, List<String> voters) {
        String first = voters.get(0);
        site.checkData();
        site.expectUnready(first);

        if (Shards.on(site.host(first)).isEmpty()) {
            for (String node : voters.subList(1, voters.size())) {
                addAgain(site, machines, site.host(first).group(group), node);
            }
        } else {
            setHosts(site, machines, first);
        }
        RecoveryTest.checkOperatorsView(site, machines);
    }

    @TestFactory
    List<DynamicTest> restoreOnEveryVoterServesOnAtMostOne() {
        List<SetUp> setUps = List.of(SetUp.THREE_HOSTS_JSON, SetUp.SHARDS_ROCKSDB);
        return Matrix.real(setUps, GroupRestoreTest::restoreEverywhere);
    }

    private static void restoreEverywhere(Site site, RealMachines machines) throws IOException {
        String group = site.voters.keySet().iterator().next();
        List<String> voters = List.copyOf(site.voters.get(group));
        String kept = voters.get(0);
        Path backup = machines.directory(kept).resolveSibling("group.backup");
        site.eventually(() -> machines.lockstep("backup --group " + group, backup).exits(0));
        site.running().forEach(site::expectUnready);
        for (String node : voters) {
            site.stop(node);
        }
        for (String node : voters) {
            Path directory = machines.directory(node);
            Node.delete(directory.resolveSibling("stores").resolve(node).resolve(group));
            Path old = Files.move(directory, directory.resolveSibling("retired-" + node));
            machines.lockstep(
                            "storage restore-group --yes --replace --group " + group,
                            old,
                            "--into",
                            directory,
                            "--from",
                            backup)
                    .exits(0);
        }
        for (String node : voters) {
            site.start(node);
        }

        site.eventually(
                () -> assertThat(machines.lockstep("status").output()).contains("drop-group"));
        List<String> leaders =
                voters.stream()
                        .filter(node -> site.host(node).group(group).status().role() == Role.LEADER)
                        .toList();
        assertThat(List.of(kept)).containsAll(leaders);

        for (String node : voters.subList(1, voters.size())) {
            site.stop(node);
            drop(machines, node, group);
            Node.delete(
                    machines.directory(node).resolveSibling("stores").resolve(node).resolve(group));
        }
        for (String node : voters.subList(1, voters.size())) {
            site.start(node);
        }
        site.awaitReady(kept);
        growAgain(site, machines, group, voters);
    }

    @TestFactory
    List<DynamicTest> mistakenRestoreOnTheLeadersHostLosesNoWrite() {
        return Matrix.real(
                List.of(SetUp.WITNESS_JSON, SetUp.SHARDS_ROCKSDB), GroupRestoreTest::mistake);
    }

    private static void mistake(Site site, RealMachines machines) throws IOException {
        String group = site.voters.keySet().iterator().next();
        String node = site.join(site.replica(group).awaitLeader()).value();
        Path directory = machines.directory(node);
        Path backup = directory.resolveSibling("group.backup");
        site.eventually(() -> machines.lockstep("backup --group " + group, backup).exits(0));
        site.write();
        site.checkData();

        site.stop(node);
        Node.delete(directory.resolveSibling("stores").resolve(node).resolve(group));
        Path old = Files.move(directory, directory.resolveSibling("retired"));
        machines.lockstep(
                        "storage restore-group --yes --replace --group " + group,
                        old,
                        "--into",
                        directory,
                        "--from",
                        backup)
                .exits(0);
        site.start(node);
        site.eventually(
                () ->
                        assertThat(site.host(node).group(group).status().fault())
                                .asString()
                                .contains("still has a leader"));
        site.checkData();

        site.stop(node);
        drop(machines, node, group);
        site.start(node);
        if (Shards.on(site.host(node)).isEmpty()) {
            site.eventually(
                    () -> machines.lockstep("members replace --group " + group, node).exits(0));
        } else {
            setHosts(site, machines, node);
        }
    }

    private static void setHosts(Site site, RealMachines machines, String restarted) {
        String hosts = String.join(",", site.running());
        site.eventually(() -> machines.lockstep("shards hosts --dry-run", hosts).exits(0));
        machines.lockstep("shards hosts", hosts).exits(0);
        Placement.awaitSettled(site, restarted);
    }

    private static void addAgain(
            Site site, RealMachines machines, RaftGroup restored, String node) {
        String group = restored.id().name();
        String role = site.witnesses.contains(node) ? " --witness" : "";
        site.eventually(
                () -> machines.lockstep("members add --group " + group + role, node).exits(0));
    }

    private static void drop(RealMachines machines, String node, String group) {
        machines.lockstep("storage drop-group --yes --group " + group, machines.directory(node))
                .exits(0);
    }
}
