package dev.lockstep.raft.runtime.proposal;

import dev.lockstep.raft.runtime.loop.ListEnds;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * The proposals in one stage of their way. They are its nodes, so a proposal that ends leaves in
 * constant time, and a burst leaves no array behind. A proposal is in one queue at most.
 */
final class ProposalQueue {
    private ListEnds<Proposal> ends = ListEnds.unused();
    private int size;

    int size() {
        return size;
    }

    boolean isEmpty() {
        return size == 0;
    }

    Proposal first() {
        return Objects.requireNonNull(ends.first);
    }

    Proposal last() {
        return Objects.requireNonNull(ends.last);
    }

    /** Moves a proposal from its queue, if any, to the end of this one. */
    void add(Proposal proposal) {
        leave(proposal);
        if (ends.isDueForCopy()) {
            ends = ends.copy();
        }
        proposal.queue = this;
        proposal.previous = ends.last;
        if (ends.last == null) {
            ends.first = proposal;
        } else {
            ends.last.next = proposal;
        }
        ends.last = proposal;
        size++;
    }

    /** Removes a proposal from its queue, if any. */
    static void leave(Proposal proposal) {
        ProposalQueue queue = proposal.queue;
        if (queue == null) {
            return;
        }
        if (proposal.previous == null) {
            queue.ends.first = proposal.next;
        } else {
            proposal.previous.next = proposal.next;
        }
        if (proposal.next == null) {
            queue.ends.last = proposal.previous;
        } else {
            proposal.next.previous = proposal.previous;
        }
        queue.size--;
        proposal.queue = null;
        proposal.previous = null;
        proposal.next = null;
    }

    List<Proposal> toList() {
        List<Proposal> all = new ArrayList<>(size);
        for (Proposal each = ends.first; each != null; each = each.next) {
            all.add(each);
        }
        return all;
    }
}
