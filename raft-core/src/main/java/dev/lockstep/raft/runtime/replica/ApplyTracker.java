package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.model.StateHash;
import dev.lockstep.raft.runtime.apply.Applier;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.request.Proposal;
import dev.lockstep.raft.runtime.request.Proposals;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the batches submitted to the {@link Applier}: the proposals that each completes, and
 * whether its completion must wake the core loop. Confined to the core loop unless noted.
 */
final class ApplyTracker implements Applier.Listener {
    private final Replica replica;
    private final RaftCore core;
    private final Proposals proposals;
    private final GroupView view;

    /** The batches in flight that have proposals. */
    private @Nullable Batch first;

    private @Nullable Batch last;

    private long submittedIndex;

    /** Progress up to this index wakes the core loop. Read by the apply thread. */
    private volatile long awaitedIndex;

    private static final class Batch {
        final long lastIndex;
        final @Nullable Proposal[] waiting;
        @Nullable Batch next;

        Batch(long lastIndex, @Nullable Proposal[] waiting) {
            this.lastIndex = lastIndex;
            this.waiting = waiting;
        }
    }

    /** Tells the core loop that the applier has reached an index. */
    private final class Report extends GroupTurn.Task {
        private final long index;
        private final boolean awaited;

        Report(long index) {
            super(replica.turn());
            this.index = index;
            this.awaited = index <= awaitedIndex;
        }

        @Override
        boolean isAwaited() {
            return awaited;
        }

        @Override
        public void perform() {
            finished(index);
        }
    }

    ApplyTracker(Replica replica, RaftCore core, Proposals proposals, GroupView view) {
        this.replica = replica;
        this.core = core;
        this.proposals = proposals;
        this.view = view;
    }

    /** Returns the last index submitted to the applier, in a batch or a snapshot. */
    long submittedIndex() {
        return submittedIndex;
    }

    /** Returns the last index whose completion is urgent. */
    long awaitedIndex() {
        return awaitedIndex;
    }

    void startAfter(long index) {
        submittedIndex = index;
    }

    /**
     * Records a batch that is being submitted.
     *
     * @return the proposal waiting for each entry, or null where there is none; may be empty if
     *     there is none at all
     */
    @Nullable Proposal[] submit(List<Entry> entries, Role role) {
        submittedIndex = entries.get(entries.size() - 1).index();
        @Nullable Proposal[] waiting = proposals.takeFor(entries);
        boolean hasProposals = hasAny(waiting);
        if (hasProposals) {
            Batch batch = new Batch(submittedIndex, waiting);
            if (last == null) {
                first = batch;
            } else {
                last.next = batch;
            }
            last = batch;
        }
        if (hasProposals || isAwaited(role)) {
            awaitedIndex = submittedIndex;
        }
        return waiting;
    }

    /**
     * Returns whether a batch without proposals is urgent. A follower with a small backlog can
     * process it with its next message.
     */
    private boolean isAwaited(Role role) {
        return role != Role.FOLLOWER
                || core.unappliedBytes() > replica.options().maxApplyingBytes() / 2;
    }

    private static boolean hasAny(@Nullable Proposal[] waiting) {
        for (Proposal proposal : waiting) {
            if (proposal != null) {
                return true;
            }
        }
        return false;
    }

    /** Makes the batches in flight urgent, because their memory is needed. */
    void awaitSubmitted() {
        if (awaitedIndex < submittedIndex) {
            awaitedIndex = submittedIndex;
            if (view.appliedIndex() > core.appliedIndex()) {
                replica.turn().post(() -> {}); // one has just finished without waking the loop
            }
        }
    }

    /** Records a snapshot that replaces all entries up to the given index. */
    void submitSnapshot(long index) {
        submittedIndex = index;
        awaitedIndex = submittedIndex;
        proposals.coveredBySnapshot(submittedIndex);
    }

    /** Reports progress. Called on the apply thread. */
    @Override
    public void applied(long index) {
        replica.turn().submit(new Report(index));
        // Published after the post, so that a request made on seeing this index is handled after
        // the replica has learned it.
        view.applied(index);
    }

    @Override
    public void failed(Fault fault) {
        replica.post(() -> replica.fail(fault));
    }

    @Override
    public void hashed(StateHash hash) {
        replica.post(() -> replica.step(new Event.Hashed(hash)));
    }

    private void finished(long index) {
        while (first != null && first.lastIndex <= index) {
            Batch batch = first;
            first = batch.next;
            batch.next = null;
            if (first == null) {
                last = null;
            }
            proposals.finished(batch.waiting);
        }
        replica.step(new Event.Applied(index));
    }

    /** Returns whether a local or forwarded proposal is waiting for a submitted batch. */
    boolean hasPendingResults() {
        for (Batch batch = first; batch != null; batch = batch.next) {
            for (Proposal proposal : batch.waiting) {
                if (proposal != null && !proposal.isFinished()) {
                    return true;
                }
            }
        }
        return false;
    }
}
