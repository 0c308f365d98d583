package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.monitor.ProposalMeter;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Completes a local client's future with a proposal's outcome. */
public final class FutureCompletion implements Completion {
    private final ClientFuture<?> future;
    private final @Nullable ProposalMeter meter;

    /** Creates a completion. The meter is null if the proposal is not measured. */
    public FutureCompletion(ClientFuture<?> future, @Nullable ProposalMeter meter) {
        this.future = future;
        this.meter = meter;
    }

    @Override
    public boolean isAbandoned() {
        return future.call().isAbandoned();
    }

    @Override
    public void routed(PendingCall.Route route) {
        future.call().routed(route);
    }

    @Override
    public void done(long index, Payload result) {
        long answeredNanos = meter == null ? 0 : meter.now();
        // The caller is already on an apply thread or the completion loop.
        future.call()
                .deliverFromLoop(
                        () -> {
                            if (future.complete(index, result) && meter != null) {
                                meter.completed(answeredNanos);
                            }
                        },
                        result.size());
    }

    @Override
    public ResultReceiver receiver() {
        return future.call();
    }

    @Override
    public void notDone(NotDone cause) {
        fail(cause, counting -> counting.refused(cause.reason()));
    }

    @Override
    public void unknown(OutcomeUnknown cause) {
        fail(cause, ProposalMeter::unknown);
    }

    private void fail(RuntimeException cause, Consumer<ProposalMeter> count) {
        future.call()
                .deliver(
                        () -> {
                            if (future.fail(cause) && meter != null) {
                                count.accept(meter);
                            }
                        });
    }
}
