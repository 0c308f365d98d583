package dev.lockstep.raft.runtime;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogRoom;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RecentError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What other threads may ask of a host. Nothing here waits for a loop. */
public final class HostInsight {
    /** So many reasons are given; ten thousand groups may have the same one. */
    private static final int REASONS = 10;

    private final HostLoops loops;
    private final LogWriter writer;
    private final RecentErrors errors;
    private final LoopWatch watch;
    private final Collection<GroupHandle> open;
    private final Supplier<@Nullable Ending> ending;

    /**
     * @param open the groups as they are at any time
     * @param ending gives null until the host is closed
     */
    HostInsight(
            HostLoops loops,
            LogWriter writer,
            RecentErrors errors,
            LoopWatch watch,
            Collection<GroupHandle> open,
            Supplier<@Nullable Ending> ending) {
        this.loops = loops;
        this.writer = writer;
        this.errors = errors;
        this.watch = watch;
        this.open = open;
        this.ending = ending;
    }

    /** The groups that are open, being opened or being closed; none when the host is closed. */
    public List<GroupHandle> groups() {
        return List.copyOf(open);
    }

    /** In their order. */
    public List<NodeId> connectedPeers() {
        return loops.first().replicas().connectedPeers();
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
        return loops.logRoom();
    }

    /** Why the log is written to no more, for ever or until there is room; null while it is. */
    public @Nullable Fault diskFault() {
        Fault broken = writer.broken();
        return broken == null ? loops.diskFull() : broken;
    }

    public boolean diskFailed() {
        return writer.broken() != null;
    }

    public List<RecentError> lastErrors() {
        return errors.list();
    }

    /**
     * Why the host isn't live, or isn't ready; empty when it is.
     *
     * @param notLive a restart of the process is in order
     * @param notReady it should be sent no work now
     */
    public record Verdict(List<String> notLive, List<String> notReady) {}

    /**
     * @param mostUnapplied so many committed entries a replica may have to apply and be ready
     * @param needed which groups must be ready
     */
    public Verdict health(long mostUnapplied, Predicate<GroupId> needed) {
        Ending end = ending.get();
        if (end != null && end.isOver()) {
            List<String> closed = List.of("this host is closed");
            return new Verdict(closed, closed);
        }
        if (end != null) { // a restart now would cut off what it accepted
            return new Verdict(List.of(), List.of("this host is closing"));
        }
        List<String> notLive = new ArrayList<>();
        List<String> notReady = new ArrayList<>();
        for (LoopWatch.Stalled stalled : watch.stalled()) {
            if (!ApplyLoops.isOne(stalled.loop())) { // it holds up its group, and no other
                notReady.add(stalled.toString());
            }
            if (stalled.isVital()) {
                notLive.add(stalled.toString());
            }
        }
        if (diskFailed()) {
            notReady.add("storage has failed: " + writer.broken());
        }
        int more = 0;
        for (GroupHandle group : groups()) {
            String why = needed.test(group.group()) ? notReady(group, mostUnapplied) : null;
            if (why != null && notReady.size() < REASONS) {
                notReady.add("group " + group.group() + " " + why);
            } else if (why != null) {
                more++;
            }
        }
        if (more > 0) {
            notReady.add("and " + more + " more groups are not ready");
        }
        return new Verdict(notLive, notReady);
    }

    private static @Nullable String notReady(GroupHandle group, long mostUnapplied) {
        GroupView view = group.view();
        GroupView.Part part = view.part();
        Fault fault = part.fault();
        if (fault != null) {
            return "has a fault: " + fault;
        }
        if (part.leader() == null) {
            return "knows no leader";
        }
        if (ApplyLoops.isStuck(group.applyQueue())) {
            return "has a state machine that is stuck, or very slow";
        }
        if (ApplyLoops.isHeldUp(group.applyQueue())) {
            return "waits for another group's state machine, which is stuck, or very slow";
        }
        long unapplied = view.commitIndex() - view.appliedIndex();
        if (unapplied > mostUnapplied) {
            return "has " + unapplied + " committed entries to apply";
        }
        return group.catchUp().hasCaughtUp()
                ? null
                : "hasn't applied yet all that was committed when it was opened";
    }
}
