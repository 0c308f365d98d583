package dev.lockstep.checks.lifecycle;

import static dev.lockstep.checks.lifecycle.Matrix.real;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.backup.BackupStatus;
import dev.lockstep.raft.backup.ScheduledBackups;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** Follows the runbooks that need real directories, in every {@link SetUp} and with the CLI. */
@Tag("slow")
class RecoveryTest {
    /** In every set-up these are a majority of group {@code a}, whose third voter survives. */
    private static final List<String> LOST = List.of("n1", "n3");

    private static final String SURVIVOR = "n2";
    static final String DOCTOR = "doctor --skip " + String.join(",", Alarm.OF_THE_MACHINE);

    @TestFactory
    List<DynamicTest> destroyedClusterIsRestoredFromScheduledBackups() {
        return real(RecoveryTest::backupAndRestore);
    }

    private static void backupAndRestore(Site site, RealMachines machines) throws IOException {
        List<String> all = site.running();
        List<Path> sets = awaitSets(site);
        for (String node : all) {
            site.expectUnready(node);
        }
        for (String node : all) {
            site.destroy(node);
        }

        machines.cluster = "restored";
        List<String> elsewhere = new ArrayList<>(site.voters.keySet());
        elsewhere.removeAll(site.groupsOf("n1"));
        RealMachines.Run verified = machines.lockstep("storage verify", sets.get(0)).exits(0);
        elsewhere.forEach(group -> verified.exits(0, "group " + group + " is not in this set"));
        for (String node : site.full(all)) {
            if (elsewhere.isEmpty()) {
                String voters = "--voters " + String.join(",", site.full(all));
                restore(machines, node, voters, sets.subList(0, 1)).exits(0);
            } else {
                restore(machines, node, "--keep-voters", sets.subList(0, 1)).exits(3);
                restore(machines, node, "--keep-voters", sets).exits(0);
            }
        }
        startRestored(site, machines, all);
    }

    /** Starts the hosts on restored directories, and adds the witness again. */
    static void startRestored(Site site, RealMachines machines, List<String> all)
            throws IOException {
        for (String node : all) {
            site.start(node);
        }
        site.full(all).forEach(site::awaitReady);
        site.checkData();

        for (String witness : site.witnesses) {
            site.await(
                    "the witness has opened the groups",
                    () -> site.host(witness).groups().size() == site.voters.size());
            assertThat(site.host(witness).health().isReady()).as("ready without a vote").isFalse();
            machines.lockstep(DOCTOR).exits(1, witness + " is listed in witnesses");
            machines.lockstep("members add --witness --all-groups", witness).exits(0);
        }
        checkOperatorsView(site, machines);
    }

    /** Returns a set of each full host that has all writes so far. */
    static List<Path> awaitSets(Site site) {
        Instant written = Instant.now();
        List<Path> sets = new ArrayList<>();
        for (String node : site.full(site.running())) {
            ScheduledBackups backups = site.host(node).extension(ScheduledBackups.class);
            site.await(node + " has a new set", () -> hasSetAfter(backups.status(), written));
            sets.add(backups.status().lastGoodSet());
        }
        return sets;
    }

    private static boolean hasSetAfter(BackupStatus status, Instant time) {
        return status.lastGoodTime() != null && status.lastGoodTime().isAfter(time);
    }

    static RealMachines.Run restore(
            RealMachines machines, String node, String voters, List<Path> sets) {
        List<Object> arguments = new ArrayList<>(sets);
        arguments.addAll(List.of("--cluster", machines.cluster, "--node", node));
        arguments.addAll(List.of("--into", machines.directory(node)));
        return machines.lockstep("storage restore --yes " + voters, arguments.toArray());
    }

    @TestFactory
    List<DynamicTest> lostQuorumIsRecoveredAndOtherGroupsKeepServing() {
        return real(RecoveryTest::lostQuorum);
    }

    private static void lostQuorum(Site site, RealMachines machines) throws IOException {
        Set<String> hurt = new TreeSet<>(site.voters.keySet());
        hurt.removeIf(group -> !site.voters.get(group).containsAll(LOST));
        site.expectUnready(SURVIVOR);
        for (String node : LOST) {
            site.destroy(node);
        }
        site.checkFindings(alarmsWithoutQuorum(site));
        site.eventually(() -> assertThat(site.host(SURVIVOR).health().isReady()).isFalse());
        machines.lockstep(DOCTOR).exits(1, "no leader with a quorum");

        if (hurt.equals(site.voters.keySet())) {
            recoverCluster(site, machines);
        } else {
            recoverGroups(site, machines, hurt);
        }
        checkOperatorsView(site, machines);
    }

    private static List<Alarm> alarmsWithoutQuorum(Site site) {
        List<String> running = site.running();
        List<Alarm> alarms = new ArrayList<>();
        alarms.add(Alarm.on(List.of(SURVIVOR), "ready", "knows no leader"));
        alarms.add(Alarm.on(running, "ready", "no leader with a quorum").optional());
        alarms.add(Alarm.on(List.of(SURVIVOR), "backup", "scheduled backup").optional());
        for (String node : LOST) {
            alarms.add(Alarm.on(site.partnersOf(node), "nodes", "to the member " + node));
            alarms.add(Alarm.on(running, "nodes", node).optional());
        }
        return alarms;
    }

    private static void recoverCluster(Site site, RealMachines machines) throws IOException {
        site.stop(SURVIVOR);
        Path old = machines.directory(SURVIVOR);
        machines.cluster = "recovered";
        Path recovered = machines.directory(SURVIVOR);
        machines.lockstep(
                        "storage recover --yes --index-floor 1000 --cluster recovered --into",
                        recovered,
                        old)
                .exits(0);
        site.start(SURVIVOR);
        site.awaitReady(SURVIVOR);
        site.checkData();
        for (String node : LOST) {
            site.start(node);
            awaitConnection(site, node);
            String role = site.witnesses.contains(node) ? " --witness" : "";
            machines.lockstep("members add --all-groups" + role, node).exits(0);
        }
    }

    private static void recoverGroups(Site site, RealMachines machines, Set<String> hurt)
            throws IOException {
        // The other groups first, or they would lose their quorum while the survivor is stopped.
        for (String node : LOST) {
            hurt.forEach(site.node(node)::forget);
            site.start(node);
            awaitConnection(site, node);
            List<String> intact = new ArrayList<>(site.groupsOf(node));
            intact.removeAll(hurt);
            machines.lockstep("members replace " + node + options(intact)).exits(0);
        }

        site.stop(SURVIVOR);
        Path directory = machines.directory(SURVIVOR);
        Path old = Files.move(directory, directory.resolveSibling("retired"));
        String recover = "storage recover-group --yes --index-floor 1000" + options(hurt);
        machines.lockstep(recover, old, "--into", directory).exits(0);
        site.start(SURVIVOR);
        site.awaitReady(SURVIVOR);
        site.checkData();
        for (String node : LOST) {
            hurt.forEach(group -> site.node(node).open(group, List.of(SURVIVOR)));
            machines.lockstep("members add " + node + options(hurt)).exits(0);
        }
    }

    static String options(Iterable<String> groups) {
        return " --group " + String.join(" --group ", groups);
    }

    private static void awaitConnection(Site site, String node) {
        site.await(
                node + " is connected",
                () ->
                        site.host(SURVIVOR)
                                .attributes(site.host(node).identity().node())
                                .containsKey("admin"));
    }

    static void checkOperatorsView(Site site, RealMachines machines) {
        site.running().forEach(site::awaitReady);
        site.eventually(() -> machines.lockstep("status").exits(0, "survives 1 more failure"));
        site.eventually(() -> machines.lockstep(DOCTOR).exits(0));
    }
}
