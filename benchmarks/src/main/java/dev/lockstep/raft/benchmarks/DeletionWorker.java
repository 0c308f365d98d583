package dev.lockstep.raft.benchmarks;

import dev.lockstep.raft.benchmarks.process.RequestLoop;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.Note;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Phaser;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;

/**
 * Runs a {@link DeletionLoad} on stores in the working directory, each on its own thread.
 *
 * <p>The store is synced after every 16 MB of values, four times as often as by default, because a
 * rule that compacts at each flush costs more with small flushes. After a sync, the load waits for
 * compactions, like a service that leaves them enough CPU.
 */
public final class DeletionWorker {
    private static final int BATCH = 100;
    private static final int SYNC_BYTES = 16_000_000;
    private static final int SCANS_AT_REST = 30;
    private static final Duration QUIET_POLL = Duration.ofMillis(200);
    private static final Duration QUIET_CPU = Duration.ofMillis(20);

    /** The figures since {@link #startMeasuring}. The scans' time is the slowest store's mean. */
    record Result(long writtenBytes, long diskBytes, long files, long scanNanos, long openNanos) {
        /** Each store has seen the bytes that the whole process has written. */
        Result plus(Result other) {
            return new Result(
                    Math.max(writtenBytes, other.writtenBytes),
                    diskBytes + other.diskBytes,
                    files + other.files,
                    Math.max(scanNanos, other.scanNanos),
                    openNanos + other.openNanos);
        }
    }

    private final Path directory;
    private final Scripted store;

    /** Starts the measurement of all stores together. */
    private final Phaser filled;

    private final SplittableRandom random = new SplittableRandom(1);
    private long index;
    private long unsyncedBytes;
    private long writtenBefore;
    private long scans;
    private long scanNanos;

    private DeletionWorker(int number, Phaser filled) {
        directory = Path.of("data", "store-" + number);
        store = new Scripted(directory);
        this.filled = filled;
    }

    /** Runs a worker. The arguments are the load, a store's size in MB, and their number. */
    public static void main(String[] arguments) throws Exception {
        DeletionLoad load = DeletionLoad.valueOf(arguments[0]);
        long bytes = Long.parseLong(arguments[1]) * 1_000_000;
        int stores = Integer.parseInt(arguments[2]);
        RequestLoop.serve(String.class, () -> request -> measureAll(load, bytes, stores));
    }

    private static Result measureAll(DeletionLoad load, long bytes, int stores)
            throws InterruptedException, ExecutionException {
        Phaser filled = new Phaser(stores);
        List<FutureTask<Result>> runs = new ArrayList<>();
        for (int i = 0; i < stores; i++) {
            DeletionWorker worker = new DeletionWorker(i, filled);
            runs.add(new FutureTask<>(() -> worker.measure(load, bytes)));
            new Thread(runs.get(i)).start();
        }
        Result total = new Result(0, 0, 0, 0, 0);
        for (FutureTask<Result> run : runs) {
            total = total.plus(run.get());
        }
        return total;
    }

    private Result measure(DeletionLoad load, long bytes) throws IOException {
        store.open();
        load.run(this, bytes);
        sync();
        long written = writtenBytes() - writtenBefore;
        List<Long> sizes = tableFileSizes();
        store.close();
        long startNanos = threadCpuNanos();
        try (Scripted reopened = new Scripted(directory)) {
            reopened.open();
            reopened.checkData();
            return new Result(
                    written,
                    sizes.stream().mapToLong(Long::longValue).sum(),
                    sizes.size(),
                    scanNanos / scans,
                    threadCpuNanos() - startNanos);
        }
    }

    void startMeasuring() throws IOException {
        sync();
        filled.arriveAndAwaitAdvance();
        writtenBefore = writtenBytes();
    }

    void fill(Table<Long, Payload> table, long rows, int valueBytes) throws IOException {
        for (long from = 0; from < rows; from += BATCH) {
            commit(from, Math.min(rows, from + BATCH), (tx, id) -> put(tx, table, id, valueBytes));
        }
    }

    /** Syncs small writes until RocksDB compacts, so that the next few flushes do not. */
    void emptyTopLevel(Table<Long, Payload> table) throws IOException {
        sync();
        for (int before = 0; tableFileSizes().size() > before; sync()) {
            before = tableFileSizes().size();
            commit(0, 1, (tx, id) -> put(tx, table, id, Long.BYTES));
        }
    }

    private List<Long> tableFileSizes() throws IOException {
        return DiskUsage.files(directory).entrySet().stream()
                .filter(file -> file.getKey().toString().endsWith(".sst"))
                .map(file -> file.getValue())
                .toList();
    }

    /** Makes one change for each number in a range, and syncs when that is due. */
    void write(long from, long to, ObjLongConsumer<Transaction> change) throws IOException {
        for (long first = from; first < to; first += BATCH) {
            commit(first, Math.min(to, first + BATCH), change);
            if (writtenBefore > 0 && unsyncedBytes >= SYNC_BYTES) {
                sync();
            }
        }
    }

    /** Syncs, and makes a change every 10 ms for 3 s, beside the compactions that follow. */
    void syncAndKeepWriting(ObjLongConsumer<Transaction> change) throws IOException {
        store.sync();
        for (int id = 0; id < 300; id++) {
            commit(id, id + 1, change);
            LockSupport.parkNanos(10_000_000);
        }
    }

    private void commit(long from, long to, ObjLongConsumer<Transaction> change)
            throws IOException {
        store.command =
                tx -> {
                    for (long id = from; id < to; id++) {
                        change.accept(tx, id);
                    }
                };
        store.apply(new Command(new LogPosition(1, ++index), 0, Payload.EMPTY));
        store.commit(List.of(new Note(0, Payload.of(index))));
    }

    void put(Transaction tx, Table<Long, Payload> table, long key, int valueBytes) {
        byte[] value = new byte[valueBytes];
        random.nextBytes(value);
        tx.put(table, key, Payload.wrap(value));
        unsyncedBytes += valueBytes;
    }

    void putRandom(Transaction tx, Table<Long, Payload> table, long rows, int valueBytes) {
        put(tx, table, random.nextLong(rows), valueBytes);
    }

    void scan(Table<Long, Payload> table, long from, long to, int limit) {
        long startNanos = threadCpuNanos();
        store.read(view -> view.scan(table, from, to).limit(limit).forEach(row -> {}));
        scanNanos += threadCpuNanos() - startNanos;
        scans++;
    }

    /** Syncs, and scans in three rounds, of which only the last counts. */
    void scanAtRest(Table<Long, Payload> table, int limit) throws IOException {
        sync();
        for (int round = 0; round < 3; round++) {
            scans = 0;
            scanNanos = 0;
            for (int i = 0; i < SCANS_AT_REST; i++) {
                scan(table, 0, Long.MAX_VALUE, limit);
            }
            awaitCompactions();
        }
    }

    private void sync() throws IOException {
        store.sync();
        unsyncedBytes = 0;
        awaitCompactions();
    }

    /** A compaction that waits for the disk uses no CPU, so one quiet poll is not enough. */
    private static void awaitCompactions() {
        for (int quiet = 0; quiet < 2; ) {
            Duration before = processCpu();
            LockSupport.parkNanos(QUIET_POLL.toNanos());
            quiet = processCpu().minus(before).compareTo(QUIET_CPU) <= 0 ? quiet + 1 : 0;
        }
    }

    private static Duration processCpu() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
    }

    private static long threadCpuNanos() {
        return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    }

    private static long writtenBytes() throws IOException {
        return Files.readAllLines(Path.of("/proc/self/io")).stream()
                .filter(line -> line.startsWith("wchar: "))
                .mapToLong(line -> Long.parseLong(line.substring("wchar: ".length())))
                .sum();
    }

    private static final class Scripted extends RocksStateMachine<Payload, Payload, Payload> {
        private Consumer<Transaction> command = tx -> {};
        private Consumer<ReadView> query = view -> {};

        Scripted(Path directory) {
            super(RAW, directory);
        }

        void read(Consumer<ReadView> script) {
            query = script;
            query(Payload.EMPTY);
        }

        @Override
        protected List<Table<?, ?>> declaredTables() {
            return DeletionLoad.tables();
        }

        @Override
        protected Payload apply(Payload unused, Transaction transaction) {
            command.accept(transaction);
            return Payload.EMPTY;
        }

        @Override
        protected Payload read(Payload unused, ReadView view) {
            query.accept(view);
            return Payload.EMPTY;
        }
    }
}
