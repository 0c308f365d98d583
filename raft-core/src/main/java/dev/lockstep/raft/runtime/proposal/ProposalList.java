package dev.lockstep.raft.runtime.proposal;

import dev.lockstep.raft.runtime.loop.ListEnds;
import org.jspecify.annotations.Nullable;

/**
 * An intrusive list of incomplete proposals, oldest first. All have the same timeout, so the oldest
 * expires first.
 */
final class ProposalList {
    private ListEnds<Proposal> ends = ListEnds.unused();

    private int size;

    int size() {
        return size;
    }

    @Nullable Proposal oldest() {
        return ends.first;
    }

    void add(Proposal proposal) {
        if (ends.isDueForCopy()) {
            ends = ends.copy();
        }
        proposal.older = ends.last;
        if (ends.last == null) {
            ends.first = proposal;
        } else {
            ends.last.newer = proposal;
        }
        ends.last = proposal;
        size++;
    }

    /**
     * Marks a proposal as finished and unlinks it.
     *
     * @return false if it was already removed or never added
     */
    boolean remove(Proposal proposal) {
        boolean linked = proposal == ends.first || proposal.older != null;
        proposal.finished = true;
        if (!linked) {
            return false;
        }
        if (proposal.older != null) {
            proposal.older.newer = proposal.newer;
        } else {
            ends.first = proposal.newer;
        }
        if (proposal.newer != null) {
            proposal.newer.older = proposal.older;
        } else {
            ends.last = proposal.older;
        }
        proposal.older = null;
        proposal.newer = null;
        size--;
        return true;
    }
}
