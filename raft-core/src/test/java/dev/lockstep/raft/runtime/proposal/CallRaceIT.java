package dev.lockstep.raft.runtime.proposal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.Race;
import dev.lockstep.raft.runtime.loop.Callbacks;
import dev.lockstep.raft.runtime.request.PendingBytes;
import dev.lockstep.raft.runtime.request.ProposalCall;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class CallRaceIT {
    @Test
    void cancelledCallHasOneOutcomeAndIsReleasedOnce() {
        Race.explore(CompleteAndCancel.class);
    }

    public static class CompleteAndCancel extends Race {
        private final Callbacks callbacks = new Callbacks(Runnable::run, null);
        private final ProposalCall<Long> call =
                new ProposalCall<>(callbacks, (index, result) -> index);
        private final CompletableFuture<Long> outcome = call.future().exceptionally(failure -> -1L);
        private final Proposal proposal = new Proposal(1, Payload.EMPTY, call, 0);
        private final PendingBytes pending = new PendingBytes(new LongAdder());
        private boolean cancelled;

        public CompleteAndCancel() {
            pending.add(proposal.weightBytes());
            proposal.countIn(pending);
        }

        @Override
        protected void first() {
            proposal.applied(7, Payload.EMPTY);
        }

        @Override
        protected void second() {
            cancelled = call.future().cancel(false);
            proposal.releaseBytes(); // as the core loop does when it ends a proposal
        }

        @Override
        protected void check() {
            assertEquals(cancelled ? -1L : 7L, outcome.getNow(0L));
            assertEquals(0, pending.get());
            assertTrue(call.isFinished());
        }
    }

    @Test
    void twoAttemptsCompleteACallWithTheirResult() {
        Race.explore(CompleteTwice.class);
    }

    public static class CompleteTwice extends Race {
        private final Callbacks callbacks = new Callbacks(Runnable::run, null);
        private final ProposalCall<Long> call =
                new ProposalCall<>(callbacks, (index, result) -> index);

        @Override
        protected void first() {
            call.done(7, Payload.EMPTY);
        }

        @Override
        protected void second() {
            call.done(7, Payload.EMPTY);
        }

        @Override
        protected void check() {
            assertEquals(7L, call.future().getNow(0L));
        }
    }
}
