package dev.lockstep.raft.runtime;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.QuotaUse;
import dev.lockstep.raft.runtime.apply.CaptureTurns;
import dev.lockstep.raft.runtime.apply.SessionMemory;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.health.ResourceChecks;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.ResourceUse;
import dev.lockstep.raft.spi.StoredReplica;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** Reports what a host's groups keep, by group. Thread-safe. */
record StoredResources(
        LogStore store,
        SessionMemory sessions,
        CaptureTurns snapshotTurns,
        Collection<GroupHandle> groups)
        implements Supplier<List<ResourceUse>> {
    /** Thousands of groups may have quotas, so further ones are listed only if nearly full. */
    private static final int FULLEST_QUOTAS = 10;

    private record Quota(GroupId group, String name, QuotaUse use) {
        double ratio() {
            return (double) use.usedBytes() / use.quotaBytes();
        }

        ResourceUse resource() {
            return ResourceUse.of(
                    "quota/" + group + "/" + name,
                    ResourceUse.BYTES,
                    use.usedBytes(),
                    use.quotaBytes(),
                    Map.of("group " + group, use.usedBytes()));
        }
    }

    @Override
    public List<ResourceUse> get() {
        List<ResourceUse> uses = new ArrayList<>();
        for (Quota quota : quotasFullestFirst()) {
            if (uses.size() < FULLEST_QUOTAS || ResourceChecks.isNearlyFull(quota.use())) {
                uses.add(quota.resource());
            }
        }
        uses.addAll(List.of(logDisk(), sessionResults(), snapshots()));
        return uses;
    }

    private List<Quota> quotasFullestFirst() {
        List<Quota> quotas = new ArrayList<>();
        for (GroupHandle handle : groups) {
            quotas.add(new Quota(handle.group(), "sessions", handle.view().sessionUse()));
            handle.machineQuotas()
                    .forEach((name, use) -> quotas.add(new Quota(handle.group(), name, use)));
        }
        quotas.removeIf(quota -> quota.use().quotaBytes() <= 0);
        quotas.sort(Comparator.comparingDouble(Quota::ratio).reversed());
        return quotas;
    }

    private ResourceUse sessionResults() {
        Map<String, Long> owners = new HashMap<>();
        for (GroupHandle handle : groups) {
            owners.put("group " + handle.group(), handle.view().sessionUse().usedBytes());
        }
        return ResourceUse.of(
                "sessions", ResourceUse.BYTES, sessions.usedBytes(), sessions.limitBytes(), owners);
    }

    private ResourceUse snapshots() {
        List<Object> holders = snapshotTurns.holders();
        Map<String, Long> owners = new HashMap<>();
        holders.forEach(group -> owners.merge("group " + group, 1L, Long::sum));
        return ResourceUse.of(
                "snapshots", "captures", holders.size(), snapshotTurns.limit(), owners);
    }

    /** Includes the groups that are not open. The total includes space not reclaimed yet. */
    private ResourceUse logDisk() {
        Map<String, Long> owners = new HashMap<>();
        long liveBytes = 0;
        for (StoredReplica replica : store.replicas()) {
            owners.put("group " + replica.group(), replica.bytes());
            liveBytes += replica.bytes();
        }
        long usedBytes = Math.max(liveBytes, store.usedBytes());
        return ResourceUse.of("log-disk", ResourceUse.BYTES, usedBytes, store.limitBytes(), owners);
    }
}
