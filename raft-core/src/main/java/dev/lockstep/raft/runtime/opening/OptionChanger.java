package dev.lockstep.raft.runtime.opening;

import dev.lockstep.raft.concurrent.PlatformThread;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.runtime.capability.AttributeExchange;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.liveness.HostFailureDetector;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.options.ChangeRules;
import dev.lockstep.raft.runtime.options.GroupKey;
import dev.lockstep.raft.runtime.options.OptionText;
import dev.lockstep.raft.runtime.options.Overrides;
import dev.lockstep.raft.runtime.options.PeerTimeouts;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.SnapshotStore;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.slf4j.Logger;

/**
 * Changes a running host's options: checks the result for every group, and only then applies it.
 * Thread-safe.
 */
public final class OptionChanger {
    private static final Logger LOG = Loggers.of(OptionChanger.class);

    private final GroupOptions options;
    private final Collection<GroupHandle> groups;
    private final MemoryBudget memory;
    private final SnapshotStore snapshots;
    private final HostFailureDetector failureDetector;
    private final AttributeExchange attributes;
    private final long configuredMemoryBytes;
    private final OptionalLong configuredRate;

    /**
     * The options that a set of overrides gives.
     *
     * @param limits the host's values that are not in {@link RaftOptions}, by key
     * @param groups the groups that are open or have options of their own
     */
    public record Plan(
            Overrides overrides,
            Map<String, String> limits,
            RaftOptions host,
            Map<GroupId, RaftOptions> groups) {}

    public OptionChanger(
            GroupOptions options,
            Collection<GroupHandle> groups,
            MemoryBudget memory,
            SnapshotStore snapshots,
            HostFailureDetector failureDetector,
            AttributeExchange attributes) {
        this.options = options;
        this.groups = groups;
        this.memory = memory;
        this.snapshots = snapshots;
        this.failureDetector = failureDetector;
        this.attributes = attributes;
        this.configuredMemoryBytes = memory.limitBytes();
        this.configuredRate = snapshots.bytesPerSecond();
        attributes.onPeerTimeouts(this::fitHeartbeats);
    }

    private void fitHeartbeats(PeerTimeouts peers) {
        synchronized (options) {
            options.peerTimeouts(peers);
            for (GroupHandle handle : groups) {
                try {
                    options.applyChanges(handle);
                } catch (IllegalArgumentException e) {
                    // The group is opening with options that conflict, and reports that itself.
                }
            }
        }
    }

    /** Returns the options in effect. */
    public Plan current() {
        return locked(open -> plan(options.overrides(), open, Map.of()));
    }

    /**
     * Checks a change, and applies it unless this is a dry run.
     *
     * @throws IllegalArgumentException if the change is refused
     */
    public Plan change(Map<String, String> set, Collection<String> reset, boolean dryRun) {
        try {
            // The application's lookup must not run under a lock.
            Map<GroupId, RaftOptions> named = new HashMap<>();
            options.overrides()
                    .with(set, reset)
                    .groups()
                    .forEach(group -> named.put(group, options.configured(group)));
            return locked(
                    open -> {
                        Plan next = plan(options.overrides().with(set, reset), open, named);
                        check(next, open);
                        if (!dryRun) {
                            apply(next, open);
                            LOG.info(
                                    "{}: options changed until the next restart: set {}, reset {}",
                                    failureDetector.node(),
                                    new TreeMap<>(set),
                                    reset);
                        }
                        return next;
                    });
        } catch (IllegalArgumentException e) {
            List<String> keys = GroupKey.ALL.stream().map(GroupKey::name).toList();
            throw new IllegalArgumentException(
                    OptionText.withKeys(LogText.reason(e), keys) + ". No option was changed", e);
        }
    }

    /** A group that opens meanwhile waits for this lock, and then takes the new options. */
    private Plan locked(Function<List<GroupHandle>, Plan> action) {
        return PlatformThread.call(
                () -> {
                    synchronized (options) {
                        return action.apply(List.copyOf(groups));
                    }
                });
    }

    private Plan plan(
            Overrides overrides, List<GroupHandle> open, Map<GroupId, RaftOptions> others) {
        RaftOptions host = options.host(overrides);
        Map<GroupId, RaftOptions> configured = new TreeMap<>(options.named());
        configured.putAll(others);
        open.forEach(handle -> configured.put(handle.group(), handle.configuredOptions()));
        Map<GroupId, RaftOptions> effective = new TreeMap<>();
        Map<RaftOptions, RaftOptions> shared = new HashMap<>(); // one instance for many groups
        configured.forEach(
                (group, own) ->
                        effective.put(
                                group,
                                overrides.mayName(group)
                                        ? options.effective(group, own, overrides, host)
                                        : shared.computeIfAbsent(
                                                own,
                                                unused ->
                                                        options.effective(
                                                                group, own, overrides, host))));
        SortedMap<String, String> limits = new TreeMap<>();
        limits.put(
                Overrides.MEMORY, OptionText.ofBytes(overrides.memoryBytes(configuredMemoryBytes)));
        configuredRate.ifPresent(
                rate ->
                        limits.put(
                                Overrides.SNAPSHOT_RATE,
                                OptionText.ofBytes(overrides.snapshotBytesPerSecond(rate))));
        return new Plan(overrides, limits, host, effective);
    }

    private void check(Plan next, List<GroupHandle> open) {
        ChangeRules.checkMemory(
                configuredMemoryBytes,
                next.overrides().memoryBytes(configuredMemoryBytes),
                Runtime.getRuntime().maxMemory());
        if (configuredRate.isEmpty()
                && next.overrides().values().containsKey(Overrides.SNAPSHOT_RATE)) {
            throw new IllegalArgumentException(
                    "this host's storage has no rate limit for snapshots");
        }
        ChangeRules.checkStep(options.host(), next.host());
        for (GroupHandle handle : open) {
            try {
                ChangeRules.checkStep(
                        handle.options(), next.groups().getOrDefault(handle.group(), next.host()));
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(
                        "group " + handle.group() + ": " + e.getMessage(), e);
            }
        }
    }

    private void apply(Plan next, List<GroupHandle> open) {
        options.override(next.overrides(), next.host());
        attributes.advertiseTimeouts(PeerTimeouts.describe(next.overrides()));
        failureDetector.electionTimeout(next.host().electionTimeout().toNanos());
        configuredRate.ifPresent(
                rate -> snapshots.bytesPerSecond(next.overrides().snapshotBytesPerSecond(rate)));
        long memoryBytes = next.overrides().memoryBytes(configuredMemoryBytes);
        boolean resized = memoryBytes != memory.limitBytes();
        if (resized) {
            memory.resize(memoryBytes);
            attributes.memoryChanged();
        }
        for (GroupHandle handle : open) {
            RaftOptions own =
                    options.fitToPeers(
                            handle.group(),
                            next.groups().getOrDefault(handle.group(), next.host()),
                            handle.configuredOptions());
            // A replica adjusts its memory in its turn, which an idle one would not get.
            if (resized || !own.equals(handle.options())) {
                handle.changeOptions(own);
            }
        }
    }
}
