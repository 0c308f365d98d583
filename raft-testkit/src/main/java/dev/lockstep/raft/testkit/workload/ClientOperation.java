package dev.lockstep.raft.testkit.workload;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.testkit.check.Operation;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.SimulationError;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.host.SimulatedCluster;
import dev.lockstep.raft.testkit.host.SimulatedMachine;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** One client operation on one machine. It must complete exactly once. */
final class ClientOperation<I, O> {
    private final Workload<I, O> workload;
    private final SimulatedMachine machine;
    private final VirtualTime time;
    private final int client;
    private final I input;
    private final boolean read;
    private final Payload payload;
    private ReadLevel level = ReadLevel.LINEARIZABLE;
    private BiConsumer<ClientOperation<I, O>, Operation.Outcome> atEnd = (attempt, outcome) -> {};
    private boolean ended;
    private long startNanos;
    private long reachedBefore;
    private long seenIndex;
    private LongConsumer checkOrder = index -> {};

    /** Null for reads that need not be linearizable. */
    private History.@Nullable Pending<I, O> pending;

    ClientOperation(Workload<I, O> workload, SimulatedMachine machine, int client, I input) {
        this.workload = workload;
        this.machine = machine;
        this.time = workload.cluster().time();
        this.client = client;
        this.input = input;
        this.read = workload.application().isRead(input);
        this.payload = workload.application().encode(workload.nextId(), input);
    }

    boolean isWrite() {
        return !read;
    }

    Payload payload() {
        return payload;
    }

    /** Sets the level of a read. The default is linearizable. */
    ClientOperation<I, O> at(ReadLevel readLevel) {
        level = readLevel;
        return this;
    }

    /** Returns the log index that the result reflects, or 0 after a failure or a local read. */
    long seenIndex() {
        return seenIndex;
    }

    /** Sets the completion callback. */
    ClientOperation<I, O> then(BiConsumer<ClientOperation<I, O>, Operation.Outcome> action) {
        atEnd = action;
        return this;
    }

    /** Starts the operation. The machine must be responsive. */
    void begin() {
        SimulatedProcess process = machine.process();
        RaftGroup group = machine.group();
        if (process == null || group == null) {
            throw new IllegalStateException(machine.node() + " is not accepting calls");
        }
        startNanos = time.now();
        reachedBefore = workload.answers().reached();
        if (!read || ResultIndexChecker.isLinearizable(level)) {
            pending = workload.history().invoke(client, input, startNanos);
        }
        workload.begun(this);
        process.atDeath(this::died);
        process.run(
                () -> {
                    long sequence = workload.answers().nextSequence();
                    checkOrder = index -> workload.answers().checkOrder(group, sequence, index);
                    CompletableFuture<Stamped> future =
                            read
                                    ? group.readStamped(payload, level)
                                    : group.proposeStamped(payload);
                    CompletableFuture<Stamped> unused = future.whenComplete(this::answered);
                });
    }

    /** After a crash a read has failed, but a write may have taken effect. */
    private void died() {
        if (!ended) {
            end(read ? Operation.Outcome.FAILED : Operation.Outcome.UNKNOWN);
        }
    }

    private void answered(@Nullable Stamped answer, @Nullable Throwable error) {
        if (ended) {
            time.fail(new SimulationError(this + " completed twice"));
            return;
        }
        Throwable cause = error instanceof CompletionException ? error.getCause() : error;
        if (answer != null) {
            succeeded(answer);
        } else if (cause instanceof NotDone notDone) {
            time.sometimes().hit("not done: " + notDone.reason());
            time.recent().note(() -> this + " failed: " + cause.getMessage());
            end(Operation.Outcome.FAILED);
        } else if (cause instanceof OutcomeUnknown && !read) {
            time.sometimes().hit("outcome unknown");
            time.recent().note(() -> this + " has an unknown outcome: " + cause.getMessage());
            end(Operation.Outcome.UNKNOWN);
        } else {
            time.fail(new SimulationError(this + " failed unexpectedly with " + cause));
        }
    }

    private void succeeded(Stamped answer) {
        if (pending != null) {
            pending.ok(workload.application().decode(input, answer.answer()), time.now());
            pending = null;
        }
        try {
            if (read) {
                time.sometimes().hit("read: " + level.getClass().getSimpleName());
                workload.answers().answered(payload, level, answer, reachedBefore, startNanos);
            } else {
                Payload applied =
                        workload.cluster().safety().answer(SimulatedCluster.GROUP, answer.index());
                workload.answers().acknowledged(answer, reachedBefore, applied, time.now());
                checkOrder.accept(answer.index());
            }
        } catch (SimulationError breach) {
            time.fail(breach);
        }
        if (!read || !ReadLevel.LOCAL.equals(level)) {
            seenIndex = answer.index();
        }
        end(Operation.Outcome.OK);
    }

    private void end(Operation.Outcome outcome) {
        ended = true;
        if (pending != null && outcome == Operation.Outcome.FAILED) {
            pending.failed(time.now());
        } else if (pending != null) {
            pending.unknown(time.now());
        }
        workload.ended(this, outcome);
        atEnd.accept(this, outcome);
    }

    @Override
    public String toString() {
        return input + (read ? " " + level : "") + " of client " + client + " on " + machine.node();
    }
}
