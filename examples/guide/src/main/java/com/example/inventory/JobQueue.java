package com.example.inventory;

import static java.util.Objects.requireNonNull;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.TypedQuery;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Row;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import dev.lockstep.raft.spi.ScheduledCommand;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Keeps the jobs of many tenants until they are due, and then in an outbox until delivered. */
final class JobQueue extends RocksStateMachine<JobQueue.Change, JobQueue.Query, JobQueue.Result> {
    sealed interface Change {}

    /** Adds a job, or replaces the one with this key. */
    record Submit(JobKey key, String task, int delaySeconds) implements Change {}

    record Cancel(JobKey key) implements Change {}

    record Release() implements Change {}

    record Acknowledge(List<EventId> ids) implements Change {}

    sealed interface Query {}

    record ListJobs(String tenant, @Nullable JobKey after) implements Query, TypedQuery<Jobs> {}

    record ListOutbox() implements Query, TypedQuery<Events> {}

    sealed interface Result {}

    record Done() implements Result {}

    record Jobs(List<Job> jobs) implements Result {}

    record Events(List<Event> events) implements Result {}

    record Event(EventId id, Job job) {}

    record JobKey(String tenant, String name) {}

    record Job(JobKey key, String task, long dueMillis) {}

    record Due(long millis, JobKey job) {}

    record EventId(LogPosition position, int number) {}

    static final Table<JobKey, Job> JOBS =
            Table.of("jobs", Table.keyOf(JobKey.class), JsonCodecs.of(Job.class));
    static final Table<Due, String> BY_DUE = Table.of("due", Table.keyOf(Due.class), Table.STRING);
    static final Table<EventId, Job> OUTBOX =
            Table.of("outbox", Table.keyOf(EventId.class), JsonCodecs.of(Job.class));

    static final Codecs<Change, Query, Result> CODECS =
            JsonCodecs.of(Change.class, Query.class, Result.class);
    static final int PAGE_ROWS = 100;

    JobQueue(Path directory) {
        super(CODECS, directory);
    }

    @Override
    protected Result apply(Change change, Transaction tx) {
        long nowMillis = tx.entry().timestampMillis();
        switch (change) {
            case Submit(JobKey key, String task, int delaySeconds) -> {
                Job job = new Job(key, task, nowMillis + delaySeconds * 1000L);
                remove(key, tx);
                tx.put(JOBS, key, job);
                tx.put(BY_DUE, new Due(job.dueMillis(), key), "");
            }
            case Cancel(JobKey key) -> remove(key, tx);
            case Release() -> {
                var due = tx.scan(BY_DUE.where().to(nowMillis + 1)).limit(PAGE_ROWS).toList();
                for (int i = 0; i < due.size(); i++) {
                    Job job = requireNonNull(remove(due.get(i).key().job(), tx));
                    tx.put(OUTBOX, new EventId(tx.entry().position(), i), job);
                }
            }
            case Acknowledge(List<EventId> ids) -> ids.forEach(id -> tx.delete(OUTBOX, id));
        }
        return new Done();
    }

    private static @Nullable Job remove(JobKey key, Transaction tx) {
        Job job = tx.get(JOBS, key);
        if (job != null) {
            tx.delete(JOBS, key);
            tx.delete(BY_DUE, new Due(job.dueMillis(), key));
        }
        return job;
    }

    @Override
    protected @Nullable ScheduledCommand<Change> nextScheduledCommand(ReadView view) {
        var first = view.scan(BY_DUE).findFirst().orElse(null);
        return first == null ? null : ScheduledCommand.at(first.key().millis(), new Release());
    }

    @Override
    protected Result read(Query query, ReadView view) {
        return switch (query) {
            case ListJobs list -> {
                var rows = view.scan(JOBS.where(list.tenant()).after(list.after()));
                yield new Jobs(rows.limit(PAGE_ROWS).map(Row::value).toList());
            }
            case ListOutbox() -> {
                var rows = view.scan(OUTBOX).limit(PAGE_ROWS);
                yield new Events(rows.map(row -> new Event(row.key(), row.value())).toList());
            }
        };
    }
}
