package dev.lockstep.raft.runtime.request;

import org.jspecify.annotations.Nullable;

/**
 * An intrusive list of incomplete proposals, oldest first. All have the same timeout, so the oldest
 * expires first.
 */
final class ProposalList {
    private @Nullable Proposal oldest;
    private @Nullable Proposal newest;

    private int size;

    int size() {
        return size;
    }

    @Nullable Proposal oldest() {
        return oldest;
    }

    void add(Proposal proposal) {
        proposal.older = newest;
        if (newest == null) {
            oldest = proposal;
        } else {
            newest.newer = proposal;
        }
        newest = proposal;
        size++;
    }

    /**
     * Marks a proposal as finished and unlinks it.
     *
     * @return false if it was already removed or never added
     */
    boolean remove(Proposal proposal) {
        boolean linked = proposal == oldest || proposal.older != null;
        proposal.finished = true;
        if (!linked) {
            return false;
        }
        if (proposal.older != null) {
            proposal.older.newer = proposal.newer;
        } else {
            oldest = proposal.newer;
        }
        if (proposal.newer != null) {
            proposal.newer.older = proposal.older;
        } else {
            newest = proposal.older;
        }
        proposal.older = null;
        proposal.newer = null;
        size--;
        return true;
    }
}
