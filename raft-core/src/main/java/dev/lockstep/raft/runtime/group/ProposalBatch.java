package dev.lockstep.raft.runtime.group;

import dev.lockstep.raft.runtime.loop.HostFailure;
import dev.lockstep.raft.runtime.loop.OpenCalls;
import dev.lockstep.raft.runtime.proposal.Proposal;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;
import org.jspecify.annotations.Nullable;

/**
 * The proposals that callers add to an inbox until the core loop takes them. The batch stands for
 * their calls in {@link OpenCalls}. An error can interrupt {@link #take} at any point, so each call
 * is always reachable from one of the three fields. Thread-safe and lock-free.
 */
final class ProposalBatch implements OpenCalls.Call {
    private static final Object CLOSED = new Object();
    private static final AtomicReferenceFieldUpdater<ProposalBatch, Object> LATEST =
            AtomicReferenceFieldUpdater.newUpdater(ProposalBatch.class, Object.class, "latest");

    /** The latest proposal, which links to the earlier ones; or null, or {@link #CLOSED}. */
    private volatile @Nullable Object latest;

    /** The latest proposal, while the batch is being taken. */
    private volatile @Nullable Proposal taking;

    /** Null until the batch is taken. A call empties its slot when it has finished. */
    private volatile OpenCalls.@Nullable Call @Nullable [] calls;

    /** The calls before this slot have finished. A race only repeats a check. */
    private int checked;

    /** Adds a proposal and returns the new size, or returns 0 if the batch has been taken. */
    int tryAdd(Proposal proposal) {
        for (Object earlier = latest; earlier != CLOSED; earlier = latest) {
            int size = earlier instanceof Proposal before ? before.numberInInbox + 1 : 1;
            proposal.earlierInInbox = (Proposal) earlier;
            proposal.numberInInbox = size;
            if (LATEST.compareAndSet(this, earlier, proposal)) {
                return size;
            }
        }
        return 0;
    }

    /** Returns the number of proposals that wait to be taken. */
    int size() {
        return latest instanceof Proposal last ? last.numberInInbox : 0;
    }

    /** Closes the batch, and returns its proposals in order. Called once. */
    Proposal[] take() {
        Proposal last;
        do {
            last = (Proposal) latest;
            taking = last;
        } while (!LATEST.compareAndSet(this, last, CLOSED));
        Proposal[] taken = new Proposal[last == null ? 0 : last.numberInInbox];
        OpenCalls.@Nullable Call[] open = new OpenCalls.Call[taken.length];
        for (Proposal each = last; each != null; each = each.earlierInInbox) {
            taken[each.numberInInbox - 1] = each;
            if (each.call != null) {
                each.call.listIn(open, each.numberInInbox - 1);
            }
        }
        calls = open;
        taking = null;
        for (Proposal each : taken) {
            each.earlierInInbox = null;
        }
        return taken;
    }

    @Override
    public boolean isFinished() {
        OpenCalls.@Nullable Call[] open = calls;
        if (open == null) {
            return false;
        }
        for (int slot = checked; slot < open.length; slot++) {
            OpenCalls.Call call = open[slot];
            if (call != null && !call.isFinished()) {
                checked = slot;
                return false;
            }
        }
        return true;
    }

    /** Reads the fields in the order in which the calls pass through them. */
    @Override
    public void abort(HostFailure failure) {
        abortUpTo(latest instanceof Proposal last ? last : null, failure);
        abortUpTo(taking, failure);
        OpenCalls.@Nullable Call[] open = calls;
        for (int slot = 0; open != null && slot < open.length; slot++) {
            abort(open[slot], failure);
        }
    }

    private static void abortUpTo(@Nullable Proposal last, HostFailure failure) {
        for (Proposal each = last; each != null; each = each.earlierInInbox) {
            abort(each.call, failure);
        }
    }

    private static void abort(OpenCalls.@Nullable Call call, HostFailure failure) {
        if (call != null && !call.isFinished()) {
            call.abort(failure);
        }
    }
}
