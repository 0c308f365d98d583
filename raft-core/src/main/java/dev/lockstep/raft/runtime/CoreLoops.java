package dev.lockstep.raft.runtime;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.liveness.HostFailureDetector;
import dev.lockstep.raft.runtime.log.GroupCommitWriter;
import dev.lockstep.raft.runtime.log.HostLogMemory;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.replica.Replica;
import dev.lockstep.raft.runtime.replica.Replicas;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.spi.Workers;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** The core loops of a host, and the lookup from a group to the loop that owns it. */
final class CoreLoops implements HostFailureDetector.Groups {

    final LongFunction<@Nullable GroupHandle> open;

    private final List<CoreLoop> all = new ArrayList<>();

    /** Also runs host-level work. Uses the transport's loop if the transport lends one. */
    private final CoreLoop first;

    private final List<CoreLoop> others = new ArrayList<>();

    /** The replicas of each loop, in the order of {@link #all}. */
    private final List<Replicas> replicas;

    /**
     * Creates the loops without starting them.
     *
     * @param open returns the open group with a key, or null; must be thread-safe
     * @param count the number of loops, at least one
     * @param seed the failure detector's random seed
     */
    CoreLoops(
            HostIdentity identity,
            Transport transport,
            Clock clock,
            RaftOptions options,
            RaftListener listener,
            RaftMetrics metrics,
            MemoryBudget budget,
            LongFunction<@Nullable GroupHandle> open,
            int count,
            long seed) {
        this.open = open;
        long timeoutNanos = options.electionTimeout().toNanos();
        HostLogMemory memory =
                new HostLogMemory(budget, options.hostCacheBytes(), options.hostPendingBytes());
        this.first =
                new CoreLoop(
                        clock,
                        transport,
                        metrics,
                        budget,
                        memory,
                        null,
                        loop ->
                                new HostFailureDetector(
                                        loop,
                                        loop::send,
                                        this,
                                        listener,
                                        identity,
                                        timeoutNanos,
                                        seed));
        HostFailureDetector failureDetector = first.failureDetector();
        for (int i = 1; i < count; i++) {
            others.add(
                    new CoreLoop(
                            clock,
                            transport,
                            metrics,
                            budget,
                            memory,
                            first,
                            loop -> failureDetector));
        }
        all.add(first);
        all.addAll(others);
        replicas = all.stream().map(Replicas::new).toList();
    }

    /** Returns all loops, starting with {@link #first()}. */
    List<CoreLoop> all() {
        return all;
    }

    CoreLoop first() {
        return first;
    }

    /** Returns the loops after the first, which never share the transport's thread. */
    List<CoreLoop> others() {
        return others;
    }

    List<Replicas> replicas() {
        return replicas;
    }

    /** Runs an action on every loop. */
    void broadcast(Consumer<Replicas> action) {
        replicas.forEach(each -> each.post(action));
    }

    /** Runs an action on the loop that {@link #loopOf} returns. */
    void postTo(long group, Consumer<Replicas> action) {
        replicas.get(all.indexOf(loopOf(group))).post(action);
    }

    /**
     * Starts the loops. Called once, after the transport has started.
     *
     * @param lent the transport's loop, or null if it lends none
     */
    void start(@Nullable EventLoop lent, Workers workers, GroupCommitWriter writer) {
        if (lent == null) {
            first.start("core", workers.loop("core"), writer);
        } else {
            first.start("net", lent, writer);
        }
        for (int i = 0; i < others.size(); i++) {
            String name = "core-" + (i + 1);
            others.get(i).start(name, workers.loop(name), writer);
        }
    }

    int mailboxDepth() {
        return all.stream().mapToInt(CoreLoop::mailboxDepth).sum();
    }

    @Override
    public boolean leads(long group, long term) {
        GroupHandle handle = open.apply(group);
        if (handle == null) {
            return false;
        }
        GroupView.RoleView now = handle.view().roleView();
        return now.role() == Role.LEADER
                && now.term() == term
                // A stalled loop cannot lead.
                && handle.context()
                        .coreLoop()
                        .respondsWithin(first.failureDetector().electionTimeoutNanos());
    }

    @Override
    public void suspectLeader(long group, long term, NodeId leader) {
        postTo(
                group,
                owner -> {
                    Replica replica = owner.get(group);
                    if (replica != null) {
                        replica.quiescence().suspects(leader, term);
                    }
                });
    }

    /** Returns the group's loop, or the first loop if the group is not open. */
    CoreLoop loopOf(long group) {
        if (all.size() == 1) {
            return first;
        }
        CoreLoop owner = first.ownerOf(group);
        if (owner != null) {
            return owner;
        }
        GroupHandle handle = open.apply(group); // its replica may still be opening
        return handle == null ? first : handle.context().coreLoop();
    }

    /** A group that is closing or failed to open counts as not open, because it may never reply. */
    boolean isOpen(long group) {
        GroupHandle handle = open.apply(group);
        return handle != null && handle.context().refusal() == null;
    }
}
