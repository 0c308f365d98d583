package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.monitor.ProposalMeter;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Completes a local client's future with a proposal's outcome. */
public final class FutureCompletion implements Completion {
    private final @Nullable ProposalMeter meter;

    /**
     * Null once there is a result, which a proposal that is still queued must not keep reachable. A
     * thread that sees the earlier value only repeats an outcome, which has no effect.
     */
    private @Nullable ClientFuture<?> pending;

    /** Creates a completion. The meter is null if the proposal is not measured. */
    public FutureCompletion(ClientFuture<?> future, @Nullable ProposalMeter meter) {
        this.pending = future;
        this.meter = meter;
    }

    @Override
    public boolean isAbandoned() {
        ClientFuture<?> future = pending;
        return future == null || future.call().isAbandoned();
    }

    @Override
    public void routed(PendingCall.Route route) {
        ClientFuture<?> future = pending;
        if (future != null) {
            future.call().routed(route);
        }
    }

    @Override
    public void done(long index, Payload result) {
        ClientFuture<?> future = pending;
        if (future == null) {
            return;
        }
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
        pending = null;
    }

    @Override
    public @Nullable ResultReceiver receiver() {
        ClientFuture<?> future = pending;
        return future == null ? null : future.call();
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
        ClientFuture<?> future = pending;
        if (future == null) {
            return;
        }
        future.call()
                .deliver(
                        () -> {
                            if (future.fail(cause) && meter != null) {
                                count.accept(meter);
                            }
                        });
    }
}
