package dev.lockstep.raft.admin.doctor;

import dev.lockstep.raft.admin.api.BackupSchedule;
import java.util.Map;

/** Checks the nodes' backup schedules. Nodes keep no record of manual backups. */
final class BackupCheck {
    private BackupCheck() {}

    static void run(ClusterFacts cluster, Findings out) {
        boolean scheduled = false;
        for (Map.Entry<String, ClusterFacts.Sample> node : cluster.nodes().entrySet()) {
            BackupSchedule backup = node.getValue().facts().backup();
            if (backup.scheduled()) {
                scheduled = true;
                schedule(node.getKey(), backup, out);
            }
        }
        if (!scheduled && cluster.missing().isEmpty()) {
            out.warn(
                    null,
                    "no node schedules backups. Manual backups are not recorded, so a recent one may or may not exist",
                    "Set backup.directory on a node. If you take backups in another way, check their age there and use --skip backup.");
        } else if (!scheduled) {
            out.notChecked(null, "no node that was checked schedules backups, but another may");
        }
    }

    private static void schedule(String node, BackupSchedule backup, Findings out) {
        String age = Findings.duration((double) backup.ageMillis());
        String message =
                (backup.lastGoodSet() == null
                                ? "no scheduled backup has completed in " + age
                                : "the last good scheduled backup is " + age + " old")
                        + "; the interval is "
                        + Findings.duration((double) backup.intervalMillis());
        if (backup.lastFailure() != null) {
            out.warn(
                    node,
                    message + ". The last attempt failed: " + backup.lastFailure(),
                    "Remove the cause; the node tries again by itself. Until then, run 'lockstep backup'.");
        } else if (backup.ageMillis()
                > (backup.lastGoodSet() == null ? 1 : 2) * backup.intervalMillis()) {
            out.warn(
                    node,
                    message,
                    "Run 'lockstep backup' now, and look in the node's log for a backup that is slow or stuck.");
        } else if (backup.lastGoodSet() == null) {
            out.notChecked(node, "its first scheduled backup has not completed yet");
        } else {
            out.ok(node, message);
        }
    }
}
