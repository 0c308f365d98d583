package dev.lockstep.checks.lifecycle;

import static dev.lockstep.checks.lifecycle.Matrix.realShards;
import static dev.lockstep.checks.lifecycle.RecoveryTest.DOCTOR;
import static dev.lockstep.checks.lifecycle.RecoveryTest.awaitSets;
import static dev.lockstep.checks.lifecycle.RecoveryTest.checkOperatorsView;
import static dev.lockstep.checks.lifecycle.RecoveryTest.options;
import static dev.lockstep.checks.lifecycle.RecoveryTest.restore;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** Follows the runbooks of the shards guide that need real directories, with the CLI. */
@Tag("slow")
class ShardsRecoveryTest {
    @TestFactory
    List<DynamicTest> backupsRestoreOntoTheSameHostsAndOntoFewerOthers() {
        return realShards(ShardsRecoveryTest::backupAndRestore);
    }

    private static void backupAndRestore(Site site, RealMachines machines) throws IOException {
        List<Path> sets = backUpAndDestroy(site);
        machines.cluster = "same";
        for (String node : Placement.FIRST_HOSTS) {
            restore(machines, node, "--keep-voters", sets).exits(0);
        }
        resume(site, machines, Placement.FIRST_HOSTS);
        site.checkHealthy();

        sets = backUpAndDestroy(site);
        machines.cluster = "other";
        List<String> others = List.of("n5", "n6", "n7");
        for (String node : others) {
            restore(machines, node, "--voters " + String.join(",", others), sets).exits(0);
        }
        site.voters.replaceAll((group, before) -> new TreeSet<>(others));
        resume(site, machines, others);
    }

    private static List<Path> backUpAndDestroy(Site site) throws IOException {
        List<Path> sets = awaitSets(site);
        site.running().forEach(site::expectUnready);
        for (String node : site.running()) {
            site.destroy(node);
        }
        site.peers.clear();
        return sets;
    }

    /** The shards serve at once, and the findings ask for the host list. */
    private static void resume(Site site, RealMachines machines, List<String> hosts)
            throws IOException {
        site.peers.addAll(hosts);
        for (String node : hosts) {
            site.start(node);
        }
        hosts.forEach(site::awaitReady);
        site.checkData();
        site.checkFindings(List.of(Alarm.on(hosts, "shards", "RESTORED").optional()));
        site.eventually(() -> assertThat(machines.lockstep(DOCTOR).output()).contains("RESTORED"));
        setHosts(site, machines, hosts);
    }

    @TestFactory
    List<DynamicTest> lostQuorumsOfShardsAndDirectoryAreRecovered() {
        return realShards(ShardsRecoveryTest::lostQuorum);
    }

    /** Loses two voters of the directory, and with them the quorum of two of the four shards. */
    private static void lostQuorum(Site site, RealMachines machines) throws IOException {
        List<String> voters =
                Placement.names(site.node("n1").shards().status().directory().voters());
        List<String> lost = voters.subList(0, 2);
        site.running().forEach(site::expectUnready);
        for (String node : lost) {
            site.destroy(node);
            site.peers.remove(node);
        }
        // The directory's survivor goes first, as the other host would rejoin the old directory.
        List<String> survivors = new ArrayList<>(site.running());
        survivors.sort(Comparator.comparing(node -> !voters.contains(node)));
        site.eventually(() -> machines.lockstep(DOCTOR).exits(1, "no leader with a quorum"));
        for (String group : site.voters.keySet()) {
            if (!site.voters.get(group).containsAll(lost)) {
                site.write(() -> site.host(survivors.get(0)).group(group));
            }
        }

        for (String node : survivors) {
            Set<String> hurt = new TreeSet<>(site.groupsOf(node));
            hurt.removeIf(group -> !site.voters.get(group).containsAll(lost));
            assertThat(hurt).as("shards of %s without a quorum", node).isNotEmpty();
            site.stop(node);
            Path directory = machines.directory(node);
            if (node.equals(voters.get(2))) {
                hurt.add(Placement.DIRECTORY);
            } else {
                machines.lockstep(
                                "storage drop-group --yes --group " + Placement.DIRECTORY,
                                directory)
                        .exits(0);
            }
            Path old = Files.move(directory, directory.resolveSibling("retired-" + node));
            String recover = "storage recover-group --yes --index-floor 1000" + options(hurt);
            machines.lockstep(recover, old, "--into", directory).exits(0);
            site.start(node);
        }
        site.voters.values().forEach(each -> each.removeAll(lost));
        survivors.forEach(site::awaitReady);
        site.checkData();

        site.start("n6");
        site.awaitReady("n6");
        List<String> hosts = new ArrayList<>(survivors);
        hosts.add("n6");
        setHosts(site, machines, hosts);
    }

    /** Each set-up has its own orders, because an order takes many seconds. */
    @TestFactory
    List<DynamicTest> recoveryStepsInWrongOrdersEndRepaired() {
        int orders =
                Integer.getInteger(
                        "lockstep.lifecycle.seeds", Boolean.getBoolean("lockstep.long") ? 3 : 1);
        List<SetUp> setUps = Stream.of(SetUp.values()).filter(SetUp::isSharded).toList();
        List<DynamicTest> tests = new ArrayList<>();
        for (int order = 0; order < orders * setUps.size(); order++) {
            int seed = order + 1;
            tests.addAll(
                    Matrix.real(
                            List.of(setUps.get(order % setUps.size())),
                            (site, machines) -> new ShuffledRecovery(site, machines, seed).run()));
        }
        return tests;
    }

    static void setHosts(Site site, RealMachines machines, List<String> hosts) {
        // A new host is ready before every other host has connected to it.
        String list = String.join(",", hosts);
        site.eventually(() -> machines.lockstep("shards hosts --dry-run", list).exits(0));
        machines.lockstep("shards hosts", list).exits(0);
        site.eventually(
                () -> Placement.checkHosts(site.node(hosts.get(0)).shards().status(), hosts));
        Placement.awaitSettled(site, hosts.get(0));
        checkOperatorsView(site, machines);
        site.eventually(() -> machines.lockstep("shards status").exits(0));
    }
}
