package dev.lockstep.raft.admin.doctor;

import static dev.lockstep.raft.admin.api.Finding.NOT_CHECKED;
import static dev.lockstep.raft.admin.api.Finding.OK;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.admin.api.BackupSchedule;
import dev.lockstep.raft.admin.api.Diagnosis;
import dev.lockstep.raft.admin.api.Finding;
import dev.lockstep.raft.admin.api.OptionsInfo;
import dev.lockstep.raft.admin.doctor.NodeFacts.Certificate;
import dev.lockstep.raft.admin.doctor.NodeFacts.Descriptors;
import dev.lockstep.raft.admin.doctor.NodeFacts.Directory;
import dev.lockstep.raft.admin.doctor.NodeFacts.Syncs;
import dev.lockstep.raft.admin.doctor.NodeFacts.Volume;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class ChecksTest {
    private static final long DAY = Duration.ofDays(1).toMillis();
    private static final long NOW = 10_000 * DAY;
    private static final long GIB = 1L << 30;

    /** A healthy node, until a test changes it. */
    private static final class Node {
        long offset;
        long requestMillis;
        long responseMillis;
        Syncs syncs = new Syncs(100, 2, 9, 0);
        long unsynced;
        List<Volume> volumes = List.of(new Volume("log", 50 * GIB, 100 * GIB));
        Descriptors descriptors = new Descriptors(100, 1000);
        List<Certificate> certificates = List.of();
        List<Directory> directories = List.of(new Directory("/data", "rwx------"));
        List<String> atLogLimit; // null from an older version
        String timeout = "1s";
        Map<String, Map<String, String>> groups = Map.of();
        Map<String, String> changed = Map.of();
        BackupSchedule backup = schedule(0, "set", null);

        ClusterFacts.Sample sample(String name) {
            long at = NOW + requestMillis + offset;
            OptionsInfo options =
                    new OptionsInfo(
                            name, Map.of("election-timeout", timeout), groups, changed, List.of());
            return new ClusterFacts.Sample(
                    new NodeFacts(
                            at,
                            at,
                            syncs,
                            unsynced,
                            volumes,
                            null,
                            descriptors,
                            certificates,
                            options,
                            backup,
                            directories,
                            atLogLimit),
                    NOW,
                    NOW + requestMillis + responseMillis);
        }
    }

    private final Node n1 = new Node();
    private final Node n2 = new Node();
    private final Map<String, String> missing = new HashMap<>();
    private final Set<String> silent = new TreeSet<>();
    private final Map<String, String> versions = new HashMap<>(Map.of("n1", "1.0", "n2", "1.0"));
    private final Map<String, List<String>> voters =
            new HashMap<>(Map.of("g", List.of("n1", "n2", "n3")));

    @Test
    void healthyClusterPassesEveryCheck() {
        assertThat(run()).extracting(Finding::status).containsOnly(OK);
        assertThat(run().stream().map(Finding::check).distinct())
                .containsExactlyElementsOf(Diagnosis.CHECKS);
    }

    @Test
    void syncsWarnAboveATenthOfTheTimeoutOnAverageOrHalfAtWorst() {
        n2.syncs = new Syncs(10, 100, 500, DAY);
        passes("sync");
        n2.syncs = new Syncs(10, 101, 101, DAY);
        warns("sync", "101 ms on average", "24 h ago");
        n2.syncs = new Syncs(10, 60, 501, 0);
        warns("sync", "up to 501 ms");
        n2.timeout = "2s";
        passes("sync");
        n2.groups = Map.of("fast", Map.of("election-timeout", "300ms"));
        warns("sync", "timeout is 300 ms");
    }

    @Test
    void diskWarnsOfGroupsAtTheirShareOfTheLog() {
        n2.atLogLimit = List.of();
        passes("disk");
        n2.atLogLimit = List.of("orders");
        warns("disk", "group orders has used its share of the log");
    }

    @Test
    void directoryWarnsIfOtherUsersHaveAnyAccess() {
        n2.directories = List.of(new Directory("/data", "rwxrwx---"));
        passes("permissions");
        n2.directories = List.of(new Directory("/data", "rwx-----x"));
        warns("permissions", "/data is open to all local users");
    }

    @Test
    void unknownModesAreNotChecked() {
        n1.directories = null; // an older version
        n2.directories = List.of(new Directory("/data", null));
        assertThat(run())
                .filteredOn(finding -> finding.check().equals("permissions"))
                .extracting(Finding::status)
                .containsExactly(NOT_CHECKED, NOT_CHECKED);
    }

    @Test
    void syncThatNeverReturnsWarns() {
        n2.unsynced = 500;
        passes("sync");
        n2.unsynced = 501;
        warns("sync", "has waited 501 ms");
    }

    @Test
    void clocksWarnBeyondOneSecondInEitherDirection() {
        n2.offset = 1000;
        passes("clock");
        n2.offset = 1001;
        warns("clock", "at least 1001 ms");
        n2.offset = -1001;
        warns("clock", "at least 1001 ms");
    }

    @Test
    void slowResponseIsNotMistakenForAnOffset() {
        n2.responseMillis = 900;
        passes("clock");
        n2.responseMillis = 5000;
        assertThat(statuses("clock")).containsOnly(NOT_CHECKED);
        n2.offset = 7000;
        warns("clock", "at least 2000 ms");
        n2.offset = 0;
        n2.responseMillis = 0;
        n2.requestMillis = 5000;
        assertThat(statuses("clock")).containsOnly(NOT_CHECKED);
        n2.requestMillis = -5000; // the asking node's clock was set back
        assertThat(statuses("clock")).containsOnly(NOT_CHECKED);
    }

    @Test
    void eachVolumeNeedsATenthFreeButBetween1And100GiB() {
        for (long[] totalAndWanted : new long[][] {{5, 1}, {100, 10}, {5000, 100}}) {
            long total = totalAndWanted[0] * GIB;
            long wanted = totalAndWanted[1] * GIB;
            n2.volumes = List.of(new Volume("log", wanted, total));
            passes("disk");
            n2.volumes =
                    List.of(
                            new Volume("log", wanted, total),
                            new Volume("snapshot", wanted - 1, total));
            warns("disk", "the snapshot volume");
        }
    }

    @Test
    void descriptorsWarnAbove70Percent() {
        n2.descriptors = new Descriptors(700, 1000);
        passes("descriptors");
        n2.descriptors = new Descriptors(701, 1000);
        warns("descriptors", "701 of 1000");
    }

    @Test
    void certificateWarnsInItsLastQuarterButBetween7And30Days() {
        for (long[] lifetimeAndNotice : new long[][] {{10, 7}, {80, 20}, {3650, 30}}) {
            long end = NOW + lifetimeAndNotice[1] * DAY;
            long start = end - lifetimeAndNotice[0] * DAY;
            n2.certificates = List.of(new Certificate("client", false, "CN=a", "k", start, end));
            passes("certificates");
            n2.certificates =
                    List.of(new Certificate("client", false, "CN=a", "k", start - 1, end - 1));
            warns("certificates", "client port's certificate CN=a expires");
        }
        n2.certificates = List.of(new Certificate("admin", false, "CN=a", "k", NOW + 1, 2 * NOW));
        warns("certificates", "not valid before");
    }

    @Test
    void expiredAuthorityWarnsUnlessItWasRenewedWithTheSameKey() {
        Certificate expired = new Certificate("transport", true, "CN=ca", "k", 0, NOW - 1);
        n2.certificates =
                List.of(expired, new Certificate("transport", true, "CN=ca", "other", 0, 2 * NOW));
        warns("certificates", "trusted CA CN=ca expired");
        n2.certificates =
                List.of(expired, new Certificate("transport", true, "CN=ca", "k", 0, 2 * NOW));
        passes("certificates");
    }

    @Test
    void differentOptionsAndVersionsWarn() {
        n2.changed = Map.of("election-timeout", "1s");
        warns("options", "a restart discards");
        n2.changed = Map.of();
        n2.timeout = "2s";
        warns("options", "n1=1s, n2=2s");
        versions.put("n2", "1.1");
        warns("versions", "1.0 on n1; 1.1 on n2");
    }

    @Test
    void thousandsOfEvenGroupsAreOneFinding() {
        for (int i = 0; i < 3000; i++) {
            voters.put("even" + i, List.of("n1", "n2", "n3", "n4"));
        }
        warns("voters", "3000 groups have 4 voters", "and 2997 more");
    }

    @Test
    void backupWarnsAfterTwoIntervalsOrAFailure() {
        n2.backup = schedule(2 * DAY, "set", null);
        passes("backup");
        n2.backup = schedule(2 * DAY + 1, "set", null);
        warns("backup", "2 days old");
        n2.backup = schedule(0, "set", "no space");
        warns("backup", "no space");
        n2.backup = schedule(DAY + 1, null, null);
        warns("backup", "no scheduled backup has completed");
        n2.backup = schedule(0, null, null);
        assertThat(statuses("backup")).containsExactly(OK, NOT_CHECKED);
    }

    @Test
    void missingScheduleIsNotReportedAsAMissingBackup() {
        n1.backup = new BackupSchedule(false, null, 0, 0, null, 0, null);
        passes("backup");
        n2.backup = n1.backup;
        warns("backup", "Manual backups are not recorded");
        missing.put("n3", "down");
        assertThat(statuses("backup")).containsOnly(NOT_CHECKED);
    }

    @Test
    void factsThatANodeLacksAreNotChecked() {
        n2.syncs = null;
        n2.descriptors = null;
        n2.volumes = List.of(new Volume("log", Long.MAX_VALUE, 0));
        for (String check : List.of("sync", "descriptors", "disk")) {
            assertThat(statuses(check)).containsExactly(OK, NOT_CHECKED);
        }
    }

    @Test
    void unreachableOrOlderNodePassesNoCheckOfItsFacts() {
        missing.put("down", "refused");
        silent.add("down");
        missing.put("old", "older release");
        versions.put("old", ClusterFacts.OLDER);
        warns("nodes", "refused");
        warns("versions", "an older release on old");
        for (String node : missing.keySet()) {
            assertThat(
                            run().stream()
                                    .filter(
                                            each ->
                                                    each.nodes().contains(node)
                                                            && each.status().equals(NOT_CHECKED))
                                    .map(Finding::check))
                    .contains(
                            "sync",
                            "clock",
                            "disk",
                            "descriptors",
                            "certificates",
                            "options",
                            "backup");
        }
    }

    private static BackupSchedule schedule(long ageMillis, String set, String failure) {
        return new BackupSchedule(true, "backups", DAY, ageMillis, set, 0, failure);
    }

    private List<Finding> run() {
        return Checks.run(
                new ClusterFacts(
                        Map.of("n1", n1.sample("n1"), "n2", n2.sample("n2")),
                        missing,
                        silent,
                        versions,
                        voters,
                        0));
    }

    private List<String> statuses(String check) {
        return run().stream()
                .filter(each -> each.check().equals(check))
                .map(Finding::status)
                .toList();
    }

    private void passes(String check) {
        assertThat(statuses(check)).containsOnly(OK);
    }

    private void warns(String check, String... parts) {
        assertThat(run())
                .filteredOn(
                        each -> each.check().equals(check) && each.status().equals(Finding.WARNING))
                .singleElement()
                .satisfies(
                        each -> {
                            assertThat(each.message()).contains(parts);
                            assertThat(each.remedy()).isNotBlank();
                        });
    }
}
