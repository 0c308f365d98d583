package dev.lockstep.raft.runtime.group;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.Race;
import dev.lockstep.raft.runtime.proposal.AdmissionControl;
import dev.lockstep.raft.runtime.proposal.Proposal;
import dev.lockstep.raft.runtime.request.PendingBytes;
import dev.lockstep.raft.runtime.request.ProposalCall;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.runtime.turn.RacingGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ProposalInboxRaceIT {
    @Test
    void proposalAddedDuringATurnIsHandledOnceAndInOrder() {
        Race.explore(TurnAndAdd.class);
    }

    public static class TurnAndAdd extends Race {
        private final RacingGroup group = new RacingGroup();
        private final PendingBytes pending = new PendingBytes(new LongAdder());
        private final List<Integer> handled = new ArrayList<>();
        private final ProposalInbox inbox;
        private final Proposal later = proposal(2);

        /** The group refuses each proposal that reaches it, which needs no replica. */
        public TurnAndAdd() {
            GroupContext context = group.context;
            context.refuseRequests(new NotDone(NotDone.Reason.HALTED, "halted"));
            var lifecycle = new GroupLifecycle(context, null, pending, null, () -> {});
            var admission =
                    new AdmissionControl(
                            context.group(), null, null, null, null, null, pending, null, null);
            inbox = new ProposalInbox(context, lifecycle, admission);
            inbox.add(proposal(1));
        }

        private Proposal proposal(int id) {
            var call =
                    new ProposalCall<Long>(group.context.callbacks(), (index, result) -> index) {
                        @Override
                        public void notDone(NotDone cause) {
                            handled.add(id);
                        }
                    };
            Proposal proposal = new Proposal(id, Payload.EMPTY, call, 0);
            pending.add(proposal.weightBytes());
            return proposal;
        }

        @Override
        protected void first() {
            group.coreLoop.runAll();
        }

        @Override
        protected void second() {
            inbox.add(later);
        }

        @Override
        protected void check() {
            group.coreLoop.runAll();
            assertEquals(List.of(1, 2), handled);
            assertEquals(0, pending.get());
        }
    }
}
