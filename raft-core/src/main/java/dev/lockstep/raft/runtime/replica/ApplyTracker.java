package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.apply.Applier;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.request.Proposal;
import dev.lockstep.raft.runtime.request.Proposals;
import java.util.ArrayDeque;
import java.util.Arrays;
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

    /** The proposals of each batch in flight, oldest first. */
    private final ArrayDeque<@Nullable Proposal[]> batches = new ArrayDeque<>(1);

    private long submittedIndex;

    /** Progress up to this index wakes the core loop. Read by the apply thread. */
    private volatile long awaitedIndex;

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
     * @return the proposal waiting for each entry, or null where there is none
     */
    @Nullable Proposal[] submit(List<Entry> entries, Role role) {
        submittedIndex = entries.get(entries.size() - 1).index();
        @Nullable Proposal[] waiting = proposals.takeFor(entries);
        batches.addLast(waiting);
        if (isAwaited(waiting, role)) {
            awaitedIndex = submittedIndex;
        }
        return waiting;
    }

    /**
     * Returns whether the batch's completion is urgent. A follower with no waiting proposal and a
     * small backlog can process it with its next message.
     */
    private boolean isAwaited(@Nullable Proposal[] waiting, Role role) {
        if (role != Role.FOLLOWER || core.unappliedBytes() > options.maxApplyingBytes() / 2) {
            return true;
        }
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
        batches.addLast(new Proposal[0]);
    }

    /** Reports progress. Called on the apply thread. */
    void reached(long index) {
        turn.post(() -> finished(index), index <= awaitedIndex);
        // Published after the post, so that a request made on seeing this index is handled after
        // the replica has learned it.
        view.applied(index);
    }

    private void finished(long index) {
        proposals.finished(batches.removeFirst());
        applied.accept(index);
    }

    /** Returns whether a local or forwarded proposal is waiting for a submitted batch. */
    boolean hasPendingResults() {
        return batches.stream()
                .flatMap(Arrays::stream)
                .anyMatch(proposal -> proposal != null && !proposal.isFinished());
    }
}
