package dev.lockstep.raft.runtime.opening;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.runtime.loop.GroupTasks;
import dev.lockstep.raft.runtime.loop.SerialPool;
import dev.lockstep.raft.runtime.queue.ApplyLoops;
import dev.lockstep.raft.runtime.queue.ApplyQueue;
import dev.lockstep.raft.runtime.replica.Replicas;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Assigns each group its loops. The assignment lasts while the group is open or has queued work, so
 * a reopened group's tasks run after those of its previous replica. Thread-safe.
 */
public final class LoopPlacement {
    private final List<Replicas> coreLoops;
    private final ApplyLoops applyLoops;
    private final SerialPool snapshotLoops;
    private final Map<GroupId, Assignment> assignments = new HashMap<>();

    /** Releases that are waiting for a group's queued work. */
    private final Set<PendingRelease> releases = new LinkedHashSet<>();

    private int placed;

    /** The loops of one group. */
    static final class Assignment {
        final Replicas replicas;

        final ApplyQueue apply;

        final GroupTasks snapshot;

        private int holders;

        private Assignment(Replicas replicas, ApplyQueue apply, GroupTasks snapshot) {
            this.replicas = replicas;
            this.apply = apply;
            this.snapshot = snapshot;
        }

        /** Runs an action after the apply, query and snapshot work that is already queued. */
        void whenIdle(Runnable action) {
            GroupTasks queries = apply.queryThreads().tasks();
            apply.execute(() -> queries.whenDone(() -> snapshot.whenDone(action)));
        }
    }

    private static final class PendingRelease {
        final CompletableFuture<Void> idle;

        PendingRelease(CompletableFuture<Void> idle) {
            this.idle = idle;
        }
    }

    public LoopPlacement(
            List<Replicas> coreLoops, ApplyLoops applyLoops, SerialPool snapshotLoops) {
        this.coreLoops = coreLoops;
        this.applyLoops = applyLoops;
        this.snapshotLoops = snapshotLoops;
    }

    /** Returns the group's loops, assigning them if necessary. {@link #release} must follow. */
    synchronized Assignment assign(GroupId group) {
        Assignment assignment = assignments.get(group);
        if (assignment == null) {
            assignment =
                    new Assignment(
                            coreLoops.get(placed % coreLoops.size()),
                            applyLoops.queue(group),
                            new GroupTasks(snapshotLoops));
            placed = (placed + 1) & Integer.MAX_VALUE;
            assignments.put(group, assignment);
        }
        assignment.holders++;
        return assignment;
    }

    /**
     * Releases an assignment after the work that is already queued.
     *
     * @param idle completed on one of the group's loops when that work has finished
     */
    void release(GroupId group, CompletableFuture<Void> idle) {
        PendingRelease pending = new PendingRelease(idle);
        Assignment assignment;
        synchronized (this) {
            assignment = Objects.requireNonNull(assignments.get(group));
            releases.add(pending);
        }
        assignment.whenIdle(() -> finishRelease(group, assignment, pending));
    }

    private void finishRelease(GroupId group, Assignment assignment, PendingRelease pending) {
        synchronized (this) {
            releases.remove(pending);
            assignment.holders--;
            if (assignment.holders == 0) {
                assignments.remove(group);
                applyLoops.release(assignment.apply);
            }
        }
        pending.idle.complete(null);
    }

    /**
     * Fails the pending releases during shutdown, so that callers do not wait for stuck work
     * forever.
     */
    public void failPendingReleases() {
        List<PendingRelease> stuck;
        synchronized (this) {
            stuck = List.copyOf(releases);
        }
        stuck.forEach(pending -> pending.idle.completeExceptionally(stillRunning()));
    }

    private static OutcomeUnknown stillRunning() {
        return new OutcomeUnknown(
                "the host is closed, but this group's state machine or a snapshot of "
                        + "it is still running");
    }
}
