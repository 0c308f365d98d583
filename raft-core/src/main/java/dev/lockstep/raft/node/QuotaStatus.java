package dev.lockstep.raft.node;

import dev.lockstep.raft.model.QuotaUse;
import dev.lockstep.raft.runtime.group.GroupHandle;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * One quota on a group's replicated state.
 *
 * @param group the group's name
 * @param name {@code sessions}, or a name that the state machine reports
 * @param usedBytes the size of the state on this replica
 * @param limitBytes the quota, which is positive
 */
public record QuotaStatus(String group, String name, long usedBytes, long limitBytes) {
    private static final int MAX_LISTED = 10;

    /** Returns the used part of the quota; above 1 if older data exceeds it. */
    public double ratio() {
        return (double) usedBytes / limitBytes;
    }

    static List<QuotaStatus> fullest(List<GroupHandle> groups) {
        List<QuotaStatus> all = new ArrayList<>();
        for (GroupHandle group : groups) {
            add(all, group, "sessions", group.view().sessionUse());
            group.machineQuotas().forEach((name, use) -> add(all, group, name, use));
        }
        return all.stream()
                .sorted(Comparator.comparingDouble(QuotaStatus::ratio).reversed())
                .limit(MAX_LISTED)
                .toList();
    }

    private static void add(List<QuotaStatus> all, GroupHandle group, String name, QuotaUse use) {
        if (use.quotaBytes() > 0) {
            all.add(new QuotaStatus(group.group().name(), name, use.usedBytes(), use.quotaBytes()));
        }
    }
}
