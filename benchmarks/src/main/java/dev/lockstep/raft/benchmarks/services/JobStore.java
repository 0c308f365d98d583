package dev.lockstep.raft.benchmarks.services;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Row;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import dev.lockstep.raft.spi.ScheduledCommand;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * A job queue over a table of documents. A job replaces one document, has a timeout that its
 * completion cancels, and leaves an event in an outbox. Each batch also sets a timer that fires.
 *
 * <p>Commands and queries are an operation's code and a number. Some are followed by documents.
 */
final class JobStore extends RocksStateMachine<Payload, Payload, Long> {
    static final Codecs<Payload, Payload, Long> CODECS =
            new Codecs<>(Table.BYTES, Table.BYTES, Table.LONG);
    static final int DOCUMENT_BYTES = 1000;
    static final int BATCH = 100;
    static final int PAGE = 1000;

    /** The event that is never acknowledged. */
    static final long STUCK = 0;

    private static final long TIMEOUT_MILLIS = Duration.ofHours(1).toMillis();
    private static final long REMINDER_MILLIS = 100;

    /** A timer's key is its deadline, followed by this many bits of its job's number. */
    private static final int JOB_BITS = 20;

    private static final Table<Long, Payload> DOCUMENTS =
            Table.of("documents", Table.LONG, Table.BYTES);
    private static final Table<Long, Long> JOBS = Table.of("jobs", Table.LONG, Table.LONG);
    private static final Table<Long, Long> TIMERS = Table.of("timers", Table.LONG, Table.LONG);
    private static final Table<Long, Long> OUTBOX = Table.of("outbox", Table.LONG, Table.LONG);
    private static final Table<String, Long> TOTALS = Table.of("totals", Table.STRING, Table.LONG);

    enum Operation {
        IMPORT,
        SUBMIT,
        COMPLETE,
        FIRE,
        PUBLISH,
        ACKNOWLEDGE,
        COUNT_EVENTS,
        COUNT_PENDING,
        COUNT_FIRED,
        CHECKSUM;

        Payload of(long number) {
            return Payload.wrap(withDocuments(number, 0).array());
        }

        /** Returns a command to which the caller adds each document's key and bytes. */
        @SuppressWarnings("EnumOrdinal") // no data outlives a run
        ByteBuffer withDocuments(long number, int count) {
            return ByteBuffer.allocate(1 + Long.BYTES + count * (Long.BYTES + DOCUMENT_BYTES))
                    .put((byte) ordinal())
                    .putLong(number);
        }

        @SuppressWarnings("EnumOrdinal") // no data outlives a run
        static Operation read(ByteBuffer in) {
            return values()[in.get()];
        }
    }

    JobStore(Path directory) {
        super(CODECS, directory);
    }

    static long checksum(long key, byte[] document) {
        CRC32 crc = new CRC32();
        crc.update(document);
        return (key + 1) * crc.getValue();
    }

    @Override
    protected Long apply(Payload command, Transaction tx) {
        ByteBuffer in = ByteBuffer.wrap(command.toByteArray());
        Operation operation = Operation.read(in);
        long first = in.getLong();
        while (in.hasRemaining()) {
            long key = in.getLong();
            byte[] document = new byte[DOCUMENT_BYTES];
            in.get(document);
            tx.put(DOCUMENTS, key, Payload.wrap(document));
        }
        LongStream batch = LongStream.range(first, first + BATCH);
        switch (operation) {
            case IMPORT -> {}
            case SUBMIT ->
                    batch.forEach(job -> tx.put(JOBS, job, setTimer(tx, job, TIMEOUT_MILLIS)));
            case COMPLETE -> {
                return completeOldest(tx);
            }
            case FIRE -> fire(tx);
            case PUBLISH -> batch.forEach(event -> tx.put(OUTBOX, event, event));
            case ACKNOWLEDGE ->
                    batch.filter(event -> event != STUCK)
                            .forEach(event -> tx.delete(OUTBOX, event));
            default -> throw new IllegalArgumentException(operation + " is not a command");
        }
        return first;
    }

    private static long completeOldest(Transaction tx) {
        List<Row<Long, Long>> jobs = tx.scan(JOBS).limit(BATCH).toList();
        for (Row<Long, Long> job : jobs) {
            tx.delete(JOBS, job.key());
            tx.delete(TIMERS, job.value());
            tx.put(OUTBOX, job.key(), job.key());
        }
        long first = jobs.get(0).key();
        setTimer(tx, first, REMINDER_MILLIS);
        return first;
    }

    private static long setTimer(Transaction tx, long job, long delayMillis) {
        long key =
                ((tx.entry().timestampMillis() + delayMillis) << JOB_BITS) + job % (1 << JOB_BITS);
        tx.put(TIMERS, key, job);
        return key;
    }

    private static void fire(Transaction tx) {
        var due = tx.scan(TIMERS, null, (tx.entry().timestampMillis() + 1) << JOB_BITS).toList();
        due.forEach(timer -> tx.delete(TIMERS, timer.key()));
        tx.put(TOTALS, "fired", tx.getOrDefault(TOTALS, "fired", 0L) + due.size());
    }

    @Override
    protected @Nullable ScheduledCommand<Payload> nextScheduledCommand(ReadView view) {
        return Meter.timerLookup(() -> view.scan(TIMERS).findFirst())
                .map(timer -> ScheduledCommand.at(timer.key() >> JOB_BITS, Operation.FIRE.of(0)))
                .orElse(null);
    }

    @Override
    protected Long read(Payload query, ReadView view) {
        ByteBuffer in = ByteBuffer.wrap(query.toByteArray());
        Operation operation = Operation.read(in);
        long number = in.getLong();
        return switch (operation) {
            case COUNT_EVENTS -> view.scan(OUTBOX).limit(number).count();
            case COUNT_PENDING -> view.scan(JOBS).count() + view.scan(TIMERS).count();
            case COUNT_FIRED -> view.getOrDefault(TOTALS, "fired", 0L);
            case CHECKSUM ->
                    view.scan(DOCUMENTS, number, number + PAGE)
                            .mapToLong(row -> checksum(row.key(), row.value().toByteArray()))
                            .sum();
            default -> throw new IllegalArgumentException(operation + " is not a query");
        };
    }
}
