package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.loop.Callbacks;
import dev.lockstep.raft.runtime.monitor.ProposalMeter;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A local client's proposal. The call is also the proposal's completion and the task that delivers
 * its result, so that it takes one object beside the future.
 *
 * <p>Take the {@link #future} before the proposal starts: the call forgets it after a large result.
 */
public class ProposalCall<T> extends PendingCall<T> implements Completion, Runnable {
    private final ResultMapper<T> mapper;
    private final @Nullable ProposalMeter meter;

    /** A thread that still sees false only repeats an outcome, which has no effect. */
    private boolean responded;

    /**
     * The result until it has been delivered. Only attempts in a session can race to set it, and
     * they have the same result.
     */
    private @Nullable Payload result;

    private long index;

    /** Creates a call. The meter is null if the proposal is not measured. */
    public ProposalCall(Group group, ResultMapper<T> mapper, @Nullable ProposalMeter meter) {
        super(group, Route.CORE);
        this.mapper = mapper;
        this.meter = meter;
        needsQuorum();
    }

    /** Creates a call without a group. */
    public ProposalCall(Callbacks callbacks, ResultMapper<T> mapper) {
        super(callbacks, null);
        this.mapper = mapper;
        this.meter = null;
    }

    @Override
    public boolean isAbandoned() {
        return responded || super.isAbandoned();
    }

    @Override
    public @Nullable ResultReceiver receiver() {
        return responded ? null : this;
    }

    @Override
    public void done(long index, Payload result) {
        if (responded) {
            return;
        }
        if (meter != null) {
            meter.responded();
        }
        this.index = index;
        this.result = result;
        // The caller is already on an apply thread or the completion loop.
        deliverFromLoop(this, result.size());
        responded = true;
    }

    /** Completes the future with the result. Idempotent. */
    @Override
    public void run() {
        Payload response = result;
        if (response == null) {
            return;
        }
        boolean completed = complete(future(), mapper.of(index, response), response.size());
        result = null;
        if (completed && meter != null) {
            meter.completed();
        }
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
        if (!responded) {
            deliver(
                    () -> {
                        if (future().completeExceptionally(cause) && meter != null) {
                            count.accept(meter);
                        }
                    });
        }
    }
}
