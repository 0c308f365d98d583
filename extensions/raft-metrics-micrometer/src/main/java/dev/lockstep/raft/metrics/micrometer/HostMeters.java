package dev.lockstep.raft.metrics.micrometer;

import dev.lockstep.raft.backup.BackupStatus;
import dev.lockstep.raft.backup.ScheduledBackups;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.node.GroupManager;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.HostStatus;
import dev.lockstep.raft.node.QuotaStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.Timer;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The host-wide meters. */
final class HostMeters {
    private static final String SHARDS_PACKAGE = "dev.lockstep.raft.shards";
    private static final String DIRECTORY_SUFFIX = "-directory";

    private final Registered registered;
    final Timer mailbox;
    final Timer batch;
    final DistributionSummary replicas;
    final Timer logWait;
    final Timer logWrite;
    final DistributionSummary logWrites;
    final DistributionSummary logBytes;
    private final Map<String, Counter> counters = new ConcurrentHashMap<>();
    private final Set<String> shardSets = ConcurrentHashMap.newKeySet();
    private volatile @Nullable FindingMeters findings;

    HostMeters(Registered registered) {
        this.registered = registered;
        mailbox =
                registered.timer("lockstep.mailbox.wait", "Time that a task waits for a core loop");
        batch = registered.timer("lockstep.batch", "Time for a core loop to process a batch");
        replicas =
                registered.summary(
                        "lockstep.batch.replicas", "replicas", "Replicas with work per batch");
        logWait =
                registered.timer("lockstep.log.wait", "Time that a write waits for the log thread");
        logWrite =
                registered.timer("lockstep.log.write", "Time to append and sync a batch of writes");
        logWrites = registered.summary("lockstep.log.writes", "writes", "Writes per sync");
        logBytes = registered.summary("lockstep.log.bytes", "bytes", "Entry bytes per sync");
    }

    /** Increments a counter, registering it on first use. */
    void count(String name, String description, String tag, String value) {
        counters.computeIfAbsent(
                        name + ' ' + value,
                        key -> registered.counter(name, description, tag, value))
                .increment();
    }

    /** Adds the gauges of a shard set when its directory opens, as it does on each of its hosts. */
    void groupOpened(RaftHost host, GroupId group) {
        String name = group.name();
        FindingMeters bound = findings;
        if (bound != null
                && name.endsWith(DIRECTORY_SUFFIX)
                && host.managers(GroupManager.class).stream()
                        .anyMatch(
                                each -> each.getClass().getPackageName().equals(SHARDS_PACKAGE))) {
            String set = name.substring(0, name.length() - DIRECTORY_SUFFIX.length());
            if (shardSets.add(set)) {
                new ShardMeters(host, set).register(registered);
                bound.register(registered, "shards");
            }
        }
    }

    void gauges(RaftHost host) {
        of(host, "lockstep.groups", "Groups that are open or opening", HostStatus::groups);
        of(host, "lockstep.groups.led", "Groups led by this host", HostStatus::led);
        of(
                host,
                "lockstep.groups.stopped",
                "Groups that have halted or failed to open",
                HostStatus::stopped);
        of(
                host,
                "lockstep.groups.at.log.limit",
                "Groups that take no entries because they have used their share of the log",
                status -> status.groupsAtLogLimit().size());
        of(
                host,
                "lockstep.peers.connected",
                "Connected peers",
                status -> status.connectedPeers().size());
        of(
                host,
                "lockstep.mailbox.depth",
                "Tasks waiting for a core loop",
                HostStatus::mailboxDepth);
        of(
                host,
                "lockstep.log.queue",
                "Writes that are not yet durable",
                HostStatus::logQueueDepth);
        registered.gauge(
                "lockstep.log.unsynced.seconds",
                "Age of the oldest write that is not yet durable",
                () -> host.status().oldestUnsynced().toNanos() / 1e9);
        registered.gauge(
                "lockstep.timers.overdue.seconds",
                "Longest time for which a timer has been due in a group that this host leads",
                () -> host.timersOverdue().toMillis() / 1e3);
        of(
                host,
                "lockstep.disk.writable",
                "1 if the disk accepts entries",
                status ->
                        status.disk() == HostStatus.Disk.WRITABLE
                                        || status.disk() == HostStatus.Disk.AT_BOUND
                                ? 1
                                : 0);
        registered.gauge(
                "lockstep.live",
                "1 if the liveness check passes",
                () -> host.health().isLive() ? 1 : 0);
        registered.gauge(
                "lockstep.ready",
                "1 if the readiness check passes",
                () -> host.health().isReady() ? 1 : 0);
        registered.gauge(
                "lockstep.clock.offset.seconds",
                "Largest distance between a group's log time and this host's wall clock",
                () -> largestClockOffsetMillis(host) / 1e3);
        FindingMeters ofHost = new FindingMeters(host);
        ofHost.register(registered);
        findings = ofHost;
        sums(host);
        backups(host.extension(ScheduledBackups.class));
        memory(host.memory());
        registered.gauge(
                "lockstep.quota.fullest.ratio",
                "Used part of the fullest quota on replicated state",
                () ->
                        host.status().memory().quotas().stream()
                                .mapToDouble(QuotaStatus::ratio)
                                .max()
                                .orElse(0));
    }

    private void backups(@Nullable ScheduledBackups backups) {
        // Without a good set the age is infinite: counting from the start would let restarts hide
        // it.
        backup(
                backups,
                "lockstep.backup.age.seconds",
                "Age of the last good scheduled backup",
                status ->
                        status.lastGoodSet() == null
                                ? Double.POSITIVE_INFINITY
                                : status.age().toMillis() / 1e3);
        backup(
                backups,
                "lockstep.backup.interval.seconds",
                "Time between scheduled backups",
                status -> status.interval().toMillis() / 1e3);
        backup(
                backups,
                "lockstep.backup.failing",
                "1 if the last scheduled backup failed",
                status -> status.lastFailure() == null ? 0 : 1);
    }

    private void backup(
            @Nullable ScheduledBackups backups,
            String name,
            String description,
            ToDoubleFunction<BackupStatus> value) {
        registered.gauge(
                name,
                description,
                () -> backups == null ? Double.NaN : value.applyAsDouble(backups.status()));
    }

    private void memory(MemoryBudget budget) {
        registered.gauge(
                "lockstep.memory.limit.bytes", "Size of the memory budget", budget::limitBytes);
        for (MemoryUse use : MemoryUse.values()) {
            registered.gauge(
                    "lockstep.memory.used.bytes",
                    "Memory charged to the budget",
                    () -> budget.usedBytes(use),
                    "use",
                    use.name().toLowerCase(Locale.ROOT));
        }
    }

    private static long largestClockOffsetMillis(RaftHost host) {
        return host.groups().stream()
                .mapToLong(group -> Math.abs(group.clockOffsetMillis()))
                .max()
                .orElse(0);
    }

    private void sums(RaftHost host) {
        sum(
                host,
                "lockstep.proposals.pending",
                "Proposals awaiting an outcome",
                status -> status.backlog().pendingProposals());
        sum(
                host,
                "lockstep.pending.bytes",
                "Bytes of pending proposals and reads",
                status -> status.backlog().pendingBytes());
        sum(
                host,
                "lockstep.uncommitted.bytes",
                "Bytes appended by local leaders and not yet committed",
                status -> status.backlog().uncommittedBytes());
        sum(
                host,
                "lockstep.unapplied.bytes",
                "Bytes committed and not yet applied",
                status -> status.backlog().unappliedBytes());
        sum(
                host,
                "lockstep.unapplied.entries",
                "Entries committed and not yet applied",
                status -> status.commit() - status.applied());
    }

    private void of(
            RaftHost host, String name, String description, ToLongFunction<HostStatus> value) {
        registered.gauge(name, description, () -> value.applyAsLong(host.status()));
    }

    private void sum(
            RaftHost host, String name, String description, ToLongFunction<GroupStatus> value) {
        registered.gauge(
                name,
                description,
                () -> host.groups().stream().map(RaftGroup::status).mapToLong(value).sum());
    }
}
