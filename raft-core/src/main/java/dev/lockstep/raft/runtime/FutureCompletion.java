package dev.lockstep.raft.runtime;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Ends a future of this host. */
final class FutureCompletion implements Completion {
    private final ClientFuture<?> future;
    private final @Nullable ProposalMeter meter;

    /**
     * @param meter null where nothing is measured
     */
    FutureCompletion(ClientFuture<?> future, @Nullable ProposalMeter meter) {
        this.future = future;
        this.meter = meter;
    }

    @Override
    public void routed(PendingCall.Route route) {
        future.call().routed(route);
    }

    @Override
    public void done(long index, Payload result) {
        long answeredNanos = meter == null ? 0 : meter.now();
        // The caller is already in the apply loop or the end loop.
        future.call()
                .deliverFromLoop(
                        () -> {
                            if (future.complete(index, result) && meter != null) {
                                meter.completed(answeredNanos);
                            }
                        });
    }

    @Override
    public void notDone(NotDone why) {
        fail(why, counting -> counting.refused(why.reason()));
    }

    @Override
    public void unknown(OutcomeUnknown why) {
        fail(why, ProposalMeter::unknown);
    }

    private void fail(RuntimeException why, Consumer<ProposalMeter> count) {
        future.call()
                .deliver(
                        () -> {
                            if (future.fail(why) && meter != null) {
                                count.accept(meter);
                            }
                        });
    }
}
