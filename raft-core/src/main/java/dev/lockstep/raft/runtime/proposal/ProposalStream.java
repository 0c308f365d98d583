package dev.lockstep.raft.runtime.proposal;

import dev.lockstep.raft.message.ForwardProposal;
import org.jspecify.annotations.Nullable;

/**
 * Gives a replica's own commands their place in its {@linkplain ForwardProposal stream}. The
 * session commands that may still be resent form a linked list, and each command must follow the
 * last of them that precedes it. Confined to the core loop.
 */
final class ProposalStream {
    private Proposal.@Nullable Place place;
    private @Nullable Proposal last;

    /** Adds a proposal that has its sequence number. */
    void add(Proposal proposal) {
        if (place == null) {
            // Request IDs start at a random value.
            place = new Proposal.Place(proposal.id == 0 ? 1 : proposal.id, 0, 0, false);
        }
        proposal.place = place;
        proposal.predecessor = last;
        if (proposal.isRetryable()) {
            if (last != null) {
                last.successor = proposal;
            }
            last = proposal;
        }
    }

    /** Returns the latest earlier session command that may still be resent, or null. */
    static @Nullable Proposal predecessor(Proposal proposal) {
        Proposal earlier = proposal.predecessor;
        while (earlier != null && earlier.unlinked) {
            earlier = earlier.predecessor;
        }
        proposal.predecessor = earlier;
        return earlier;
    }

    /** Removes a proposal that has ended or is committed. */
    void remove(Proposal proposal) {
        if (proposal.unlinked) {
            return;
        }
        Proposal before = predecessor(proposal);
        Proposal after = proposal.successor;
        proposal.unlinked = true;
        proposal.successor = null;
        if (after == null && proposal != last) {
            return; // never in the list
        }
        if (before != null) {
            before.successor = after;
        }
        if (after == null) {
            last = before;
        } else {
            after.predecessor = before;
        }
    }
}
