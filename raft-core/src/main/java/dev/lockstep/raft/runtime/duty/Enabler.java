package dev.lockstep.raft.runtime.duty;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.model.HeldBack;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.apply.Applier;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import dev.lockstep.raft.runtime.request.Completion;
import dev.lockstep.raft.spi.StateMachine;

/**
 * Proposes a state machine's {@link StateMachine#enablingPayload} until it has none. It is no
 * timer, because other timers would wait for it throughout a deploy.
 */
final class Enabler implements Duty, Completion {
    /** Lets other commands run between the batches of a conversion. */
    private static final long REPEAT_NANOS = 5_000_000;

    /** Bounds the log of a command that never ends its work, to one per this time. */
    private static final long SLOW_NANOS = 1_000_000_000;

    /** The first repeats are fast, which converts ten million rows in batches of 1,000. */
    private static final int FAST_RUNS = 10_000;

    private final Leadership leader;
    private final Applier applier;
    private long dueNanos = Long.MIN_VALUE;
    private int runs;
    private boolean hasWarned;

    Enabler(Leadership leader, Applier applier) {
        this.leader = leader;
        this.applier = applier;
    }

    @Override
    public long run(long nowNanos) {
        CoreStatus core = leader.core();
        if (dueNanos > nowNanos) {
            return dueNanos;
        }
        // An entry of an earlier term that is still to come may be the command.
        if (core.termAt(core.appliedIndex()) == core.term()) {
            dueNanos = NEVER;
            applier.inspect(this::read);
        }
        return NEVER;
    }

    /** Called on the apply thread. */
    private void read(StateMachine machine) {
        try {
            Payload command = machine.enablingPayload();
            if (command != null && machine.commandSchema() == null) {
                throw new IllegalStateException(
                        "without a commandSchema, it would halt the hosts of the previous release."
                                + " Propose it yourself after the deploy");
            } else if (command != null) {
                leader.post(() -> propose(command));
            }
        } catch (Throwable e) { // as with a query, no state has changed
            JvmErrors.rethrowOutOfMemory(e);
            leader.post(() -> retry(e));
        }
    }

    private void propose(Payload command) {
        NotDone refusal = leader.proposeCommand(command, this);
        if (refusal != null) {
            retry(refusal);
        }
    }

    private void retry(Throwable cause) {
        boolean passes =
                cause instanceof HeldBack
                        || (cause instanceof NotDone refusal && refusal.isRetryable());
        if (!passes && !hasWarned) {
            hasWarned = true;
            leader.context()
                    .log()
                    .warn(
                            Loggers.of(Enabler.class),
                            "{}: the enabling command has not run, and is tried again",
                            leader.context().group(),
                            cause);
        }
        pause(SLOW_NANOS);
    }

    private void pause(long nanos) {
        dueNanos = leader.context().clock().nanoTime() + nanos;
    }

    @Override
    public void done(long index, Payload result) {
        leader.post(() -> pause(++runs < FAST_RUNS ? REPEAT_NANOS : SLOW_NANOS));
    }

    @Override
    public void notDone(NotDone cause) {
        leader.post(() -> retry(cause));
    }

    @Override
    public void unknown(OutcomeUnknown cause) {
        leader.post(() -> pause(SLOW_NANOS));
    }
}
