package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.runtime.request.LeaseCheck;
import dev.lockstep.raft.runtime.request.PendingRead;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.StateMachine;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Runs queries on a group's apply queue, so that each sees all entries submitted before it. */
public final class QueryRunner {
    private final GroupId group;
    private final StateMachine machine;
    private final @Nullable DurableMachineState durable;
    private final Executor applyQueue;
    private final QueryBacklog backlog;
    private final BooleanSupplier stopped;
    private final LongSupplier appliedIndex;

    QueryRunner(
            GroupId group,
            StateMachine machine,
            @Nullable DurableMachineState durable,
            Executor applyQueue,
            Clock clock,
            ApplyLoad load,
            BooleanSupplier stopped,
            LongSupplier appliedIndex) {
        this.group = group;
        this.machine = machine;
        this.durable = durable;
        this.applyQueue = applyQueue;
        this.stopped = stopped;
        this.appliedIndex = appliedIndex;
        this.backlog = new QueryBacklog(applyQueue, clock, load, this::queryNow);
    }

    /** Enqueues a query. It is skipped if the read completes first. */
    public void query(PendingRead read) {
        if (read.retain()) {
            applyQueue.execute(() -> backlog.submit(read));
        }
    }

    private void queryNow(PendingRead read) {
        if (stopped.getAsBoolean()) {
            read.fail(
                    new NotDone(
                            NotDone.Reason.HALTED,
                            "the state machine of group " + group + " has stopped"));
            return;
        }
        if (durable != null && durable.isObsolete()) {
            read.fail(
                    new NotDone(
                            NotDone.Reason.BEHIND,
                            "this replica of group "
                                    + group
                                    + " was reset and has no state yet; read from another replica"));
            return;
        }
        try {
            Payload question = read.query;
            Payload answer =
                    question == null
                            ? Payload.EMPTY
                            : Objects.requireNonNullElse(machine.query(question), Payload.EMPTY);
            LeaseCheck check = read.leaseCheck();
            if (check == null || check.passes()) {
                read.complete(appliedIndex.getAsLong(), answer);
            } else {
                check.otherwise().run();
            }
        } catch (Throwable e) {
            if (read.isDone()) {
                JvmErrors.rethrow(e); // the result may have been lost on its way to the future
            }
            NotDone cause =
                    new NotDone(
                            NotDone.Reason.QUERY_FAILED,
                            "the state machine of group "
                                    + group
                                    + " failed a query: "
                                    + Throwables.text(e));
            cause.initCause(e);
            read.fail(cause);
        }
    }
}
