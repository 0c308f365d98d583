package dev.lockstep.raft.runtime.health;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.QuotaUse;
import dev.lockstep.raft.runtime.logging.Phrases;
import dev.lockstep.raft.runtime.monitor.SyncHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Checks the disk's speed, the file descriptors, and the groups' quotas and shares of the log. */
public final class ResourceChecks {
    private static final String SYNC = "sync";
    private static final String DESCRIPTORS = "descriptors";

    private ResourceChecks() {}

    /** An election needs two syncs in a row, so one may take at most half of the timeout. */
    public static HostFinding sync(
            SyncHistory.@Nullable Summary syncs, double unsyncedMillis, double timeoutMillis) {
        String against = "; the election timeout is " + Phrases.duration(timeoutMillis);
        String remedy =
                "Move the log to a faster or less busy disk, or raise election-timeout on every node.";
        if (unsyncedMillis > timeoutMillis / 2) {
            return HostFinding.warning(
                    SYNC,
                    "a write has waited "
                            + Phrases.duration(unsyncedMillis)
                            + " for its sync"
                            + against,
                    remedy);
        } else if (syncs == null) {
            return HostFinding.notChecked(SYNC, "the log has not been synced since the start");
        }
        String message =
                "log syncs took "
                        + Phrases.duration(syncs.meanMillis())
                        + " on average and up to "
                        + Phrases.duration(syncs.maxMillis())
                        + " ("
                        + syncs.count()
                        + " measured, the last "
                        + Phrases.duration((double) syncs.ageMillis())
                        + " ago)"
                        + against;
        return syncs.meanMillis() > timeoutMillis / 10 || syncs.maxMillis() > timeoutMillis / 2
                ? HostFinding.warning(SYNC, message, remedy)
                : HostFinding.ok(SYNC, message);
    }

    /** Warns before three quarters of the limit, from where the host may refuse connections. */
    public static HostFinding descriptors(long open, OptionalLong limit) {
        if (limit.isEmpty()) {
            return HostFinding.notChecked(
                    DESCRIPTORS, "the platform reports no limit on file descriptors");
        }
        String message = open + " of " + limit.getAsLong() + " file descriptors are open";
        return open > limit.getAsLong() * 0.7
                ? HostFinding.warning(
                        DESCRIPTORS,
                        message,
                        "Raise the limit (ulimit -n, or LimitNOFILE with systemd) and"
                                + " restart the node, or find what leaks files or connections.")
                : HostFinding.ok(DESCRIPTORS, message);
    }

    /** Reports the groups that have used their share of the log, given the largest first. */
    public static List<HostFinding> logShares(List<String> atLimit) {
        return atLimit.isEmpty()
                ? List.of()
                : List.of(
                        HostFinding.critical(
                                        "disk",
                                        "group "
                                                + atLimit.get(0)
                                                + " has used its share of the log, and"
                                                + " takes no entries on this node until a"
                                                + " snapshot frees space"
                                                + (atLimit.size() > 1
                                                        ? ". Other groups are stopped too"
                                                        : ""),
                                        "Run 'lockstep resources', and fix the snapshots"
                                                + " of the group that holds most of log-disk, or"
                                                + " raise storage.log-bytes and restart the node.")
                                .inGroup(atLimit.get(0)));
    }

    public static boolean isNearlyFull(QuotaUse use) {
        return use.quotaBytes() > 0 && use.usedBytes() > use.quotaBytes() * 0.8;
    }

    /** Reports the quotas that are more than 80% used, given each group's quotas by name. */
    public static List<HostFinding> quotas(Map<String, Map<String, QuotaUse>> groups) {
        Map<String, List<String>> full = new TreeMap<>();
        Map<String, List<String>> nearlyFull = new TreeMap<>();
        groups.forEach(
                (group, quotas) ->
                        quotas.forEach(
                                (name, use) -> {
                                    if (isNearlyFull(use)) {
                                        (use.refusing() ? full : nearlyFull)
                                                .computeIfAbsent(name, unused -> new ArrayList<>())
                                                .add(group);
                                    }
                                }));
        String remedy = "Delete data, or raise the limit or the heap of all members.";
        List<HostFinding> findings = new ArrayList<>();
        full.forEach(
                (name, names) ->
                        findings.add(
                                HostFinding.critical(
                                                "quota",
                                                "writes that add data are refused, because the "
                                                        + name
                                                        + " quota is full in "
                                                        + Phrases.groups(names),
                                                remedy)
                                        .inGroup(names.get(0))));
        nearlyFull.forEach(
                (name, names) ->
                        findings.add(
                                HostFinding.warning(
                                                "quota",
                                                "more than 80% of the "
                                                        + name
                                                        + " quota is used in "
                                                        + Phrases.groups(names),
                                                remedy
                                                        + " Writes that add data are refused at 100%.")
                                        .inGroup(names.get(0))));
        return findings.isEmpty()
                ? List.of(HostFinding.ok("quota", "no quota is more than 80% used"))
                : findings;
    }
}
