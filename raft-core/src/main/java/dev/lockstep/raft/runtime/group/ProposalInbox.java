package dev.lockstep.raft.runtime.group;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.runtime.proposal.AdmissionControl;
import dev.lockstep.raft.runtime.proposal.Proposal;
import dev.lockstep.raft.runtime.replica.Replica;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import dev.lockstep.raft.runtime.turn.GroupTurn;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Collects the proposals that callers make between two turns of a group, so that they reach the
 * core loop as one task. Thread-safe.
 */
final class ProposalInbox extends GroupTurn.Task {
    private final CoreLoop loop;
    private final GroupLifecycle lifecycle;
    private final AdmissionControl admission;

    /** Null unless a task is posted. Guarded by this. */
    private @Nullable List<Proposal> batch;

    ProposalInbox(GroupTurn turn, GroupLifecycle lifecycle, AdmissionControl admission) {
        super(turn);
        this.loop = turn.loop();
        this.lifecycle = lifecycle;
        this.admission = admission;
    }

    /** Adds a proposal that admission has accepted. */
    void add(Proposal proposal) {
        if (startsBatch(proposal)) {
            loop.post(this);
        }
    }

    private synchronized boolean startsBatch(Proposal proposal) {
        if (batch == null) {
            batch = new ArrayList<>();
        }
        batch.add(proposal);
        return batch.size() == 1;
    }

    private synchronized List<Proposal> take() {
        List<Proposal> taken = Objects.requireNonNull(batch);
        batch = null;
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
            admission.taken(proposal.weightBytes());
            open.proposals().propose(proposal);
        }
    }
}
