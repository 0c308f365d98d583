package dev.lockstep.raft.runtime.request;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The proposals in one stage of their way. They are its nodes, so a proposal that ends leaves in
 * constant time, and a burst leaves no array behind. A proposal is in one queue at most.
 */
final class ProposalQueue {
    private @Nullable Proposal first;
    private @Nullable Proposal last;
    private int size;

    int size() {
        return size;
    }

    boolean isEmpty() {
        return size == 0;
    }

    Proposal first() {
        return Objects.requireNonNull(first);
    }

    Proposal last() {
        return Objects.requireNonNull(last);
    }

    /** Moves a proposal from its queue, if any, to the end of this one. */
    void add(Proposal proposal) {
        leave(proposal);
        proposal.queue = this;
        proposal.previous = last;
        if (last == null) {
            first = proposal;
        } else {
            last.next = proposal;
        }
        last = proposal;
        size++;
    }

    /** Removes a proposal from its queue, if any. */
    static void leave(Proposal proposal) {
        ProposalQueue queue = proposal.queue;
        if (queue == null) {
            return;
        }
        if (proposal.previous == null) {
            queue.first = proposal.next;
        } else {
            proposal.previous.next = proposal.next;
        }
        if (proposal.next == null) {
            queue.last = proposal.previous;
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
        for (Proposal each = first; each != null; each = each.next) {
            all.add(each);
        }
        return all;
    }
}
