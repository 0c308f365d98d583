package dev.lockstep.raft.runtime.proposal;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.request.Completion;
import dev.lockstep.raft.runtime.request.PendingCall;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Matches the proposals that this replica has appended, its own and forwarded ones, with their
 * entries until those are applied or lost. Confined to the core loop.
 */
public final class AppendedProposals {
    private static final Proposal[] NONE = {};

    private final LocalProposals proposals;

    /** Not yet given to the state machine, by index. */
    private final ProposalQueue appended = new ProposalQueue();

    private final ProposalQueue applying = new ProposalQueue();

    public AppendedProposals(LocalProposals proposals) {
        this.proposals = proposals;
    }

    /** Records the entry of a local proposal. */
    public void add(Proposal proposal, long term, long index) {
        proposals.order().mayBeAppended(proposal);
        if (!proposal.isRetryable()) {
            proposal.forgetPayload(); // the log has it now
        }
        proposal.completion.routed(PendingCall.Route.CORE_APPLY);
        track(proposal, term, index);
    }

    /**
     * Records the entry of a proposal that another replica forwarded, and whose deadline it has.
     */
    public void addForwarded(Completion reply, long term, long index) {
        track(new Proposal(0, Payload.EMPTY, reply, Long.MAX_VALUE), term, index);
    }

    private void track(Proposal proposal, long term, long index) {
        proposal.exposed = true;
        proposal.appendedTerm = term;
        proposal.appendedIndex = index;
        appended.add(proposal);
    }

    /** Returns whether a proposal waits for its entry to be committed or applied. */
    public boolean hasPending() {
        return !appended.isEmpty() || !applying.isEmpty();
    }

    /** Returns the index of the newest proposal that the state machine has not been given, or 0. */
    public long lastIndex() {
        return appended.isEmpty() ? 0 : appended.last().appendedIndex;
    }

    /**
     * Returns the proposal waiting for each committed entry, or null where there is none. The array
     * is empty if no proposal waits for any. Terms are compared because one message can depose a
     * leader and commit other entries at the same indexes.
     */
    public @Nullable Proposal[] takeFor(List<Entry> entries) {
        @Nullable Proposal[] found = NONE;
        for (int i = 0; i < entries.size() && !appended.isEmpty(); i++) {
            Entry entry = entries.get(i);
            Proposal next = appended.first();
            if (next.appendedIndex != entry.index()) {
                continue;
            }
            if (next.appendedTerm == entry.term()) {
                found = found.length == 0 ? new Proposal[entries.size()] : found;
                found[i] = next;
                applying.add(next);
                proposals.committed(next);
                next.completion.routed(PendingCall.Route.APPLY);
            } else {
                proposals.notDone(
                        next,
                        new NotDone(
                                NotDone.Reason.OVERWRITTEN,
                                "the command was appended at "
                                        + next.appendedAt()
                                        + ", and the next leader committed another in its"
                                        + " place; nothing was done"));
            }
        }
        return found;
    }

    /** Forgets the proposals up to an index, which the applier has completed. */
    public void applied(long index) {
        while (!applying.isEmpty() && applying.first().appendedIndex <= index) {
            proposals.end(applying.first());
        }
    }

    /**
     * Handles a snapshot that replaces the entries up to an index. LocalProposals in that range are
     * never applied here, so their outcome is unknown. A session's proposal is retried and finds
     * its result in the restored session.
     */
    public void coveredBySnapshot(long index) {
        while (!appended.isEmpty() && appended.first().appendedIndex <= index) {
            Proposal passed = appended.first();
            proposals.unknown(
                    passed,
                    new OutcomeUnknown(
                            "the command was appended at "
                                    + passed.appendedAt()
                                    + ", and this replica installed a snapshot that covers that"
                                    + " index; it may have taken effect"));
        }
    }

    /**
     * Handles lost leadership. LocalProposals after the commit index may or may not be committed.
     */
    public void leadershipLost(long commitIndex) {
        while (!appended.isEmpty() && appended.last().appendedIndex > commitIndex) {
            Proposal lost = appended.last();
            proposals.unknown(lost, leadershipEnded(lost.appendedAt()));
        }
    }

    private static OutcomeUnknown leadershipEnded(LogPosition at) {
        return new OutcomeUnknown(
                "the command was appended at "
                        + at
                        + ", but the leader lost leadership before it was known to be "
                        + "committed; it may still take effect");
    }
}
