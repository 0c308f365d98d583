package dev.lockstep.raft.benchmarks.services;

import dev.lockstep.raft.benchmarks.services.JobStore.Operation;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.node.RenewingSession;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/**
 * Submits and completes 300 jobs per second in a {@link JobStore}. A relay moves their events to a
 * second group, which holds only an outbox, is drained at once, and takes a snapshot every second.
 */
final class QueueService implements Service {
    private static final String JOBS = "jobs";
    private static final String MAIL = "mail";
    private static final String SUMMARY = "checksum %x, %d pending, %d fired, %d events, %d mails";

    /** A prime, so that jobs visit every document before they repeat one. */
    private static final long STRIDE = 2_654_435_761L;

    private final long documents;

    QueueService(int storeMb) {
        documents = storeMb * 1_000_000L / JobStore.DOCUMENT_BYTES;
    }

    @Override
    public Replica open(RaftHost host, Path directory, boolean joins) {
        var jobs =
                Service.openGroup(host, JOBS, new JobStore(directory.resolve(JOBS)), joins)
                        .typed(JobStore.CODECS);
        RaftGroup mail =
                Service.openGroup(host, MAIL, new JobStore(directory.resolve(MAIL)), joins);
        var timer = Executors.newSingleThreadScheduledExecutor();
        // The period is no multiple of the tasks', so that no run has all snapshots inside a task.
        var unused =
                mail.awaitReady()
                        .thenRun(
                                () -> {
                                    var unusedSchedule =
                                            timer.scheduleAtFixedRate(
                                                    () -> {
                                                        var unusedIndex = mail.snapshot();
                                                    },
                                                    0,
                                                    970,
                                                    TimeUnit.MILLISECONDS);
                                });
        return new Replica() {
            @Override
            public String summary() {
                long checksum = 0;
                for (long key = 0; key < documents; key += JobStore.PAGE) {
                    checksum += jobs.read(Operation.CHECKSUM.of(key)).join();
                }
                Payload events = Operation.COUNT_EVENTS.of(Long.MAX_VALUE);
                return SUMMARY.formatted(
                        checksum,
                        jobs.read(Operation.COUNT_PENDING.of(0)).join(),
                        jobs.read(Operation.COUNT_FIRED.of(0)).join(),
                        jobs.read(events).join(),
                        mail.typed(JobStore.CODECS).read(events).join());
            }

            @Override
            public void close() {
                timer.shutdown();
            }
        };
    }

    @Override
    public Workload connect(RaftClient client, Calls calls) {
        var queries = client.group(JOBS).typed(JobStore.CODECS);
        var jobs = queries.renewingSession();
        var mail = client.group(MAIL).typed(JobStore.CODECS).renewingSession();
        // Negative numbers stand for the jobs that wrote the initial documents.
        for (long first = -documents; first < 0; first += 5 * JobStore.BATCH) {
            jobs.propose(withDocuments(Operation.IMPORT, first, 5 * JobStore.BATCH)).join();
        }
        return new Workload() {
            @Override
            public int tasksPerSecond() {
                return 3;
            }

            @Override
            public void run(int task) {
                propose(
                        jobs,
                        withDocuments(
                                Operation.SUBMIT, (long) task * JobStore.BATCH, JobStore.BATCH));
                long first = propose(jobs, Operation.COMPLETE.of(0));
                long events =
                        calls.make(
                                0,
                                () -> queries.read(Operation.COUNT_EVENTS.of(2 * JobStore.BATCH)));
                calls.check(events >= JobStore.BATCH, "the outbox lacks events of completed jobs");
                long firstMail = JobStore.STUCK + 1 + first;
                propose(mail, Operation.PUBLISH.of(firstMail));
                propose(mail, Operation.ACKNOWLEDGE.of(firstMail));
                propose(jobs, Operation.ACKNOWLEDGE.of(first));
            }

            private long propose(RenewingSession<Payload, Long> session, Payload command) {
                return calls.make(command.size(), () -> session.propose(command));
            }

            @Override
            public String expectedSummary(int tasks) {
                long end = (long) tasks * JobStore.BATCH;
                long checksum =
                        LongStream.range(end - documents, end)
                                .map(job -> JobStore.checksum(key(job), document(job)))
                                .sum();
                return SUMMARY.formatted(checksum, 0, tasks, 1, 0);
            }
        };
    }

    private Payload withDocuments(Operation operation, long first, int count) {
        ByteBuffer command = operation.withDocuments(first, count);
        for (long job = first; job < first + count; job++) {
            command.putLong(key(job)).put(document(job));
        }
        return Payload.wrap(command.array(), command.arrayOffset(), command.position());
    }

    private long key(long job) {
        return Math.floorMod(job * STRIDE, documents);
    }

    private static byte[] document(long job) {
        byte[] document = new byte[JobStore.DOCUMENT_BYTES];
        new SplittableRandom(job).nextBytes(document);
        return document;
    }
}
