package dev.lockstep.raft.runtime.group;

import dev.lockstep.raft.runtime.replica.Replica;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import dev.lockstep.raft.spi.ResourceUse;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;

/** Lists each use of the memory budget with the groups that hold the most of it. */
public final class MemoryReport {
    private MemoryReport() {}

    /**
     * Reads the charges without stopping the groups, so the owners need not add up to the total.
     */
    public static List<ResourceUse> of(MemoryBudget budget, Collection<GroupHandle> groups) {
        List<ResourceUse> uses = new ArrayList<>();
        for (MemoryUse use : MemoryUse.values()) {
            List<ResourceUse.Owner> owners = new ArrayList<>();
            for (GroupHandle group : groups) {
                long bytes = chargedBytes(group, use);
                if (bytes > 0) {
                    owners.add(new ResourceUse.Owner("group " + group.group(), bytes));
                }
            }
            long used = budget.usedBytes(use);
            uses.add(
                    new ResourceUse(
                            "memory/" + use.name().toLowerCase(Locale.ROOT),
                            ResourceUse.BYTES,
                            used,
                            budget.limitBytes(use),
                            owners));
        }
        return uses;
    }

    private static long chargedBytes(GroupHandle group, MemoryUse use) {
        Replica replica = group.lifecycle().openReplica();
        return switch (use) {
            case REQUESTS -> group.pendingBytes().chargedBytes();
            case LOG -> replica == null ? 0 : replica.memory().pinned().chargedBytes();
            case CACHE -> replica == null ? 0 : replica.memory().chargedCacheBytes();
            case APPLY -> replica == null ? 0 : replica.memory().applyingBytes();
            case EVENTS, INCOMING, OUTGOING, RESULTS, SNAPSHOTS, SUBSCRIPTIONS -> 0;
        };
    }
}
