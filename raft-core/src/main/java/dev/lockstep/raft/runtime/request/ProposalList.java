package dev.lockstep.raft.runtime.request;

import org.jspecify.annotations.Nullable;

/**
 * An intrusive list of incomplete proposals, oldest first. All have the same timeout, so the oldest
 * expires first.
 */
final class ProposalList {
    private @Nullable Proposal first;

    private @Nullable Proposal last;

    private int size;

    int size() {
        return size;
    }

    @Nullable Proposal oldest() {
        return first;
    }

    void add(Proposal proposal) {
        proposal.older = last;
        if (last == null) {
            first = proposal;
        } else {
            last.newer = proposal;
        }
        last = proposal;
        size++;
    }

    /**
     * Marks a proposal as finished and unlinks it.
     *
     * @return false if it was already removed or never added
     */
    boolean remove(Proposal proposal) {
        boolean linked = proposal == first || proposal.older != null;
        proposal.finished = true;
        if (!linked) {
            return false;
        }
        if (proposal.older != null) {
            proposal.older.newer = proposal.newer;
        } else {
            first = proposal.newer;
        }
        if (proposal.newer != null) {
            proposal.newer.older = proposal.older;
        } else {
            last = proposal.older;
        }
        proposal.older = null;
        proposal.newer = null;
        size--;
        return true;
    }
}
