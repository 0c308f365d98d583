package dev.lockstep.raft.runtime;

import dev.lockstep.raft.runtime.apply.CaptureTurns;
import dev.lockstep.raft.runtime.apply.SessionMemory;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.ResourceUse;
import dev.lockstep.raft.spi.StoredReplica;
import java.util.Collection;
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
    @Override
    public List<ResourceUse> get() {
        return List.of(logDisk(), sessionResults(), snapshots());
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
