package dev.lockstep.raft.runtime.group;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.runtime.proposal.AdmissionControl;
import dev.lockstep.raft.runtime.proposal.Proposal;
import dev.lockstep.raft.runtime.replica.Replica;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import dev.lockstep.raft.runtime.turn.GroupTurn;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Collects the proposals that callers make between two turns of a group, so that they reach the
 * core loop as one task. Thread-safe and lock-free.
 */
final class ProposalInbox extends GroupTurn.Task {
    private final CoreLoop loop;
    private final GroupLifecycle lifecycle;
    private final AdmissionControl admission;

    /** The latest proposal, which links to the earlier ones. Null unless a task is posted. */
    private final AtomicReference<@Nullable Proposal> latest = new AtomicReference<>();

    ProposalInbox(GroupTurn turn, GroupLifecycle lifecycle, AdmissionControl admission) {
        super(turn);
        this.loop = turn.loop();
        this.lifecycle = lifecycle;
        this.admission = admission;
    }

    /** Adds a proposal that admission has accepted. */
    void add(Proposal proposal) {
        Proposal earlier;
        do {
            earlier = latest.get();
            proposal.earlierInInbox = earlier;
        } while (!latest.compareAndSet(earlier, proposal));
        if (earlier == null) {
            loop.post(this);
        }
    }

    private List<Proposal> take() {
        List<Proposal> taken = new ArrayList<>();
        for (Proposal next = latest.getAndSet(null); next != null; next = next.earlierInInbox) {
            taken.add(next);
        }
        Collections.reverse(taken);
        return taken;
    }

    @Override
    public void perform() {
        List<Proposal> taken = take();
        Replica open = lifecycle.openReplica();
        if (open != null) {
            start(taken, open);
            return;
        }
        lifecycle.new Request(true) {
            @Override
            void start(Replica opened) {
                ProposalInbox.this.start(taken, opened);
            }

            @Override
            void fail(NotDone cause) {
                for (Proposal proposal : taken) {
                    admission.withdrawn(proposal.weightBytes());
                    proposal.completion.notDone(cause);
                }
            }
        }.perform();
    }

    private void start(List<Proposal> taken, Replica open) {
        for (Proposal proposal : taken) {
            proposal.earlierInInbox = null;
            admission.taken(proposal.weightBytes());
            open.proposals().propose(proposal);
        }
    }
}
