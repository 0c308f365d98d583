package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import dev.lockstep.raft.runtime.queue.ApplyQueue;
import dev.lockstep.raft.runtime.queue.ResultSize;
import dev.lockstep.raft.runtime.request.LeaseCheck;
import dev.lockstep.raft.runtime.request.PendingRead;
import dev.lockstep.raft.runtime.request.UntrustedInput;
import dev.lockstep.raft.runtime.result.ResultAccount;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.PreparedQuery;
import dev.lockstep.raft.spi.StateMachine;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Runs queries on a group's apply queue, so that each sees all entries submitted before it.
 *
 * <p>The reads of one read index are one task. A turn can end after any of them, so that other
 * groups get the thread. A read that has timed out stays counted until it leaves the queue, so
 * reads cannot pile up on a stuck state machine.
 */
final class QueryRunner {
    private final GroupId group;
    private final StateMachine machine;
    private final ApplyQueue applyQueue;
    private final Applier applier;

    private final Clock clock;

    private final ResultSize resultSize = new ResultSize();

    /** Whether the state machine has ever declined to prepare a query. */
    private boolean hasCheapQueries;

    /** Null until the first query. */
    private @Nullable QueryBacklog backlog;

    /** Null until the state machine prepares a query. */
    private @Nullable ConcurrentQueries concurrent;

    QueryRunner(
            GroupId group,
            StateMachine machine,
            ApplyQueue applyQueue,
            Clock clock,
            Applier applier) {
        this.group = group;
        this.machine = machine;
        this.applyQueue = applyQueue;
        this.applier = applier;

        this.clock = clock;
    }

    /** Enqueues reads as one task. A read is skipped if it completes first. */
    void query(List<PendingRead<?>> reads) {
        ReadBatch batch = new ReadBatch(reads.size());
        for (PendingRead<?> read : reads) {
            if (read.retain()) {
                batch.reads.addLast(read);
            }
        }
        if (batch.hasMoreSteps()) {
            applyQueue.execute(batch);
        }
    }

    /** Runs one read per step, so that a large batch does not keep the thread from other groups. */
    private final class ReadBatch extends ApplyQueue.Task {
        final ArrayDeque<PendingRead<?>> reads;

        ReadBatch(int size) {
            reads = new ArrayDeque<>(size);
        }

        @Override
        public void run() {
            start(reads.removeFirst());
        }

        @Override
        protected boolean hasMoreSteps() {
            return !reads.isEmpty();
        }
    }

    private void start(PendingRead<?> read) {
        if (backlog == null && read.query() == null) {
            passBarrier(read);
            return;
        }
        if (backlog == null) {
            backlog =
                    new QueryBacklog(
                            applyQueue,
                            clock,
                            applyQueue.load(),
                            next -> queryNow(next, next.leaseCheck()));
        }
        backlog.submit(read);
    }

    /** A barrier does not call the state machine, so it needs no backlog. */
    private void passBarrier(PendingRead<?> read) {
        try {
            if (!read.isDone()) {
                queryNow(read, read.leaseCheck());
            }
        } finally {
            read.release();
        }
    }

    private void queryNow(PendingRead<?> read, @Nullable LeaseCheck check) {
        if (applier.hasStopped()) {
            read.fail(
                    new NotDone(
                            NotDone.Reason.HALTED,
                            "the state machine of group " + group + " has stopped"));
            return;
        }
        if (applier.isObsolete()) {
            read.fail(
                    new NotDone(
                            NotDone.Reason.BEHIND,
                            "this replica of group "
                                    + group
                                    + " was reset and has no state yet; read from another replica"));
            return;
        }
        Payload question = read.query();
        if (question != null && !read.hasRoom(resultSize.bytes())) {
            read.fail(ResultAccount.refusal());
            return;
        }
        try {
            if (question != null
                    && concurrent != null
                    && !hasCheapQueries
                    && concurrent.shouldWait(question)) {
                if (check == null || check.confirmOrRetry(read)) {
                    concurrent.enqueue(read);
                }
                return;
            }
            PreparedQuery<Payload> prepared =
                    question == null
                            ? null
                            : UntrustedInput.<@Nullable PreparedQuery<Payload>>decode(
                                    () -> machine.prepareQuery(question));
            if (prepared != null) {
                submit(read, prepared, check);
                return;
            }
            Payload response =
                    question == null
                            ? read.inspect(applier.state())
                            : Objects.requireNonNullElse(
                                            UntrustedInput.decode(() -> machine.query(question)),
                                            Payload.EMPTY)
                                    .compact();
            if (question != null) {
                hasCheapQueries = true;
                resultSize.record(response.size());
            }
            if ((check == null || check.confirmOrRetry(read))
                    && applier.confirmOrRetry(read, question, response)) {
                read.complete(applier.appliedIndex(), response);
            }
        } catch (Throwable e) {
            if (read.isDone()) {
                JvmErrors.rethrow(e); // the result may have been lost on its way to the future
            }
            read.fail(applier.queryFailed(e));
        }
    }

    /**
     * The captured state fixes the result, so a lease need not last while the query runs or waits.
     */
    private void submit(
            PendingRead<?> read, PreparedQuery<Payload> prepared, @Nullable LeaseCheck check) {
        if (concurrent == null) {
            concurrent =
                    new ConcurrentQueries(
                            group,
                            applyQueue.queryThreads(),
                            applyQueue,
                            clock,
                            resultSize,
                            waiting -> queryNow(waiting, null),
                            applier::queryFailed);
        }
        if (check == null || check.confirmOrRetry(read)) {
            concurrent.submit(read, applier.appliedIndex(), prepared);
        } else {
            concurrent.close(prepared);
        }
    }
}
