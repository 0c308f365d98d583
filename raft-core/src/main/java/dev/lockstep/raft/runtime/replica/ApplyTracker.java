package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.apply.Applier;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.request.Proposal;
import dev.lockstep.raft.runtime.request.Proposals;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the batches submitted to the {@link Applier}: the proposals that each completes, and
 * whether its completion must wake the core loop. Confined to the core loop unless noted.
 */
final class ApplyTracker {
    private final RaftCore core;
    private final RaftOptions options;
    private final Proposals proposals;
    private final GroupTurn turn;
    private final GroupView view;
    private final LongConsumer applied;

    // The batches in flight that have proposals.
    private @Nullable Batch oldest;
    private @Nullable Batch newest;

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

    /** Creates a tracker that reports the applied index to {@code applied} on the core loop. */
    ApplyTracker(
            RaftCore core,
            RaftOptions options,
            Proposals proposals,
            GroupTurn turn,
            GroupView view,
            LongConsumer applied) {
        this.core = core;
        this.options = options;
        this.proposals = proposals;
        this.turn = turn;
        this.view = view;
        this.applied = applied;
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
            if (newest == null) {
                oldest = batch;
            } else {
                newest.next = batch;
            }
            newest = batch;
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
        return role != Role.FOLLOWER || core.unappliedBytes() > options.maxApplyingBytes() / 2;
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
                turn.post(() -> {}); // one has just finished without waking the loop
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
    void reached(long index) {
        turn.post(() -> finished(index), index <= awaitedIndex);
        // Published after the post, so that a request made on seeing this index is handled after
        // the replica has learned it.
        view.applied(index);
    }

    private void finished(long index) {
        while (oldest != null && oldest.lastIndex <= index) {
            Batch batch = oldest;
            oldest = batch.next;
            batch.next = null;
            if (oldest == null) {
                newest = null;
            }
            proposals.finished(batch.waiting);
        }
        applied.accept(index);
    }

    /** Returns whether a local or forwarded proposal is waiting for a submitted batch. */
    boolean hasPendingResults() {
        for (Batch batch = oldest; batch != null; batch = batch.next) {
            for (Proposal proposal : batch.waiting) {
                if (proposal != null && !proposal.isFinished()) {
                    return true;
                }
            }
        }
        return false;
    }
}
