package dev.lockstep.raft.runtime;

import dev.lockstep.raft.concurrent.PlatformThread;
import dev.lockstep.raft.core.event.LogRoom;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RecentError;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.health.ReadinessCheck;
import dev.lockstep.raft.runtime.log.GroupCommitWriter;
import dev.lockstep.raft.runtime.loop.FailStop;
import dev.lockstep.raft.runtime.loop.HostFailure;
import dev.lockstep.raft.runtime.loop.LoopWatch;
import dev.lockstep.raft.runtime.loop.Threads;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.monitor.RecentErrors;
import dev.lockstep.raft.runtime.monitor.SyncHistory;
import dev.lockstep.raft.runtime.queue.ApplyLoops;
import dev.lockstep.raft.runtime.witness.WitnessCheck;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reports a host's status and health. Thread-safe, and never waits for a loop. */
public final class HostInspector {
    public static final String DRAINING = "this host is drained";

    /** The most committed entries that a ready replica may have left to apply, by default. */
    public static final long MAX_UNAPPLIED = 10_000;

    /** Limits the reasons reported, because thousands of groups may have the same one. */
    private static final int MAX_REASONS = 10;

    private final NodeId self;
    private final CoreLoops loops;
    private final LogEventRouter logEvents;
    private final GroupCommitWriter writer;
    private final RecentErrors errors;
    private final LoopWatch watch;
    private final FailStop failStop;
    private final WitnessCheck witnesses;
    private final Collection<GroupHandle> open;
    private final Supplier<@Nullable HostShutdown> shutdown;

    /**
     * Creates the inspector for one host.
     *
     * @param open a live view of the open groups
     * @param shutdown supplies null until shutdown starts
     */
    HostInspector(
            NodeId self,
            CoreLoops loops,
            LogEventRouter logEvents,
            GroupCommitWriter writer,
            RecentErrors errors,
            LoopWatch watch,
            FailStop failStop,
            WitnessCheck witnesses,
            Collection<GroupHandle> open,
            Supplier<@Nullable HostShutdown> shutdown) {
        this.self = self;
        this.loops = loops;
        this.logEvents = logEvents;
        this.writer = writer;
        this.errors = errors;
        this.watch = watch;
        this.failStop = failStop;
        this.witnesses = witnesses;
        this.open = open;
        this.shutdown = shutdown;
    }

    /** Returns the groups that are opening, open or closing. Empty after shutdown. */
    public List<GroupHandle> groups() {
        return List.copyOf(open);
    }

    /** Returns the connected peers, sorted. */
    public List<NodeId> connectedPeers() {
        return loops.first().peers().connected();
    }

    public int mailboxDepth() {
        return loops.mailboxDepth();
    }

    public int logQueueDepth() {
        return writer.depth();
    }

    public Duration oldestUnsynced() {
        return Duration.ofNanos(writer.oldestUnsyncedNanos());
    }

    public LogRoom logRoom() {
        return logEvents.logRoom();
    }

    /** Returns the names of the open groups for which the log has no room, the largest first. */
    public List<String> groupsAtLogLimit() {
        return logEvents.atLogLimit(groups());
    }

    /** Returns the fault if the disk has failed or is full, otherwise null. */
    public @Nullable Fault diskFault() {
        Fault broken = writer.failure();
        return broken == null ? logEvents.diskFull() : broken;
    }

    public boolean diskFailed() {
        return writer.failure() != null;
    }

    SyncHistory.@Nullable Summary syncs() {
        return writer.syncs();
    }

    /** Returns the fault that has stopped the whole host, or null. */
    public @Nullable Fault hostFailure() {
        HostFailure failure = failStop.failure();
        return failure == null ? null : failure.fault();
    }

    boolean isClosing() {
        return shutdown.get() != null;
    }

    boolean isClosed() {
        HostShutdown end = shutdown.get();
        return end != null && end.isDone();
    }

    boolean isDraining() {
        return loops.first().isDraining();
    }

    List<LoopWatch.Stalled> stalledLoops() {
        return watch.stalled();
    }

    public List<RecentError> lastErrors() {
        return PlatformThread.call(errors::list);
    }

    /**
     * The result of a health check. The first two lists are empty if the host is healthy.
     *
     * @param notLive reasons to restart the process
     * @param notReady reasons to send it no requests
     * @param pending the names of the groups that wait for other hosts
     */
    public record Health(List<String> notLive, List<String> notReady, List<String> pending) {}

    /**
     * Checks liveness and readiness.
     *
     * @param maxUnapplied the most committed entries that a ready replica may have left to apply
     * @param needed selects the groups that must be ready
     * @param optional selects those among them that need not be, but show that the host serves
     */
    public Health health(
            long maxUnapplied, Predicate<GroupId> needed, Predicate<GroupId> optional) {
        HostFailure failure = failStop.failure();
        if (failure != null) {
            List<String> failed = List.of(failure.fault().toString());
            return new Health(failed, failed, List.of());
        }
        HostShutdown end = shutdown.get();
        if (end != null && end.isDone()) {
            List<String> closed = List.of("this host is closed");
            return new Health(closed, closed, List.of());
        }
        if (end != null) { // still live: a restart would abort accepted requests
            return new Health(List.of(), List.of("this host is closing"), List.of());
        }
        List<String> notLive = new ArrayList<>();
        List<String> notReady = new ArrayList<>();
        for (LoopWatch.Stalled stalled : watch.stalled()) {
            if (!Threads.isApplyLoop(stalled.loop())) { // apply stalls are reported per group
                notReady.add(stalled.toString());
            }
            if (stalled.isVital()) {
                notLive.add(stalled.toString());
            }
        }
        if (isDraining()) {
            notReady.add(DRAINING);
        }
        if (diskFailed()) {
            notReady.add("storage has failed: " + writer.failure());
        }
        List<GroupHandle> groups = groups();
        ReadinessScope scope = scope(groups, maxUnapplied, needed);
        if (scope.isWitnessWithoutVote(group -> needed.test(group.group()))) {
            notReady.add(ReadinessCheck.NO_VOTE);
        }
        int more = 0;
        List<String> pending = new ArrayList<>();
        for (GroupHandle group : groups) {
            if (group.view().isPending() || group.view().awaitsVoters()) {
                pending.add(group.group().name());
                continue;
            }
            boolean counts =
                    needed.test(group.group())
                            && !optional.test(group.group())
                            && !scope.isUninvolved(group)
                            && !scope.isMoving(group)
                            && !scope.isBeingCreated(group);
            String cause = counts ? notReady(group, maxUnapplied) : null;
            if (cause != null && notReady.size() < MAX_REASONS) {
                notReady.add("group " + group.group() + " " + cause);
            } else if (cause != null) {
                more++;
            }
        }
        if (more > 0) {
            notReady.add("and " + more + " more groups are not ready");
        }
        return new Health(notLive, notReady, pending.stream().sorted().toList());
    }

    ReadinessScope scope(List<GroupHandle> groups, long maxUnapplied, Predicate<GroupId> needed) {
        return new ReadinessScope(
                self,
                witnesses,
                groups,
                group -> needed.test(group.group()) && notReady(group, maxUnapplied) == null);
    }

    /** Returns why a group is not ready, or null if it is. */
    static @Nullable String notReady(GroupHandle group) {
        return notReady(group, MAX_UNAPPLIED);
    }

    private static @Nullable String notReady(GroupHandle group, long maxUnapplied) {
        GroupView view = group.view();
        GroupView.RoleView roleView = view.roleView();
        Fault fault = roleView.fault();
        if (fault != null) {
            return "has a fault: " + fault;
        }
        if (view.waitsForStore()) {
            return "cannot serve reads: the disk of its store is full";
        }
        if (roleView.leader() == null
                && !view.isElectionExcused(group.context().clock().nanoTime())) {
            return ReadinessCheck.NO_LEADER;
        }
        if (ReadinessScope.isWitnessReplica(group) && !view.participation().isMember()) {
            return "has no vote on this witness; if it lost its directory, run 'lockstep"
                    + " members replace NODE --all-groups'";
        }
        if (view.lagsForFullDisk()) {
            return "cannot serve reads: a full disk has left it without the latest entries";
        }
        if (ApplyLoops.isStuck(group.context().applyQueue())) {
            return "has a state machine that is stuck or very slow";
        }
        if (ApplyLoops.isBlocked(group.context().applyQueue())) {
            return "is blocked by another group's state machine, which is stuck or very slow";
        }
        long unapplied = view.commitIndex() - view.appliedIndex();
        if (unapplied > maxUnapplied) {
            return "has " + unapplied + " committed entries to apply";
        }
        String comparison = view.comparison().notReady();
        if (comparison != null) {
            return comparison;
        }
        return group.catchUp().hasCaughtUp()
                ? null
                : "has not yet applied everything that was committed when it was opened";
    }
}
