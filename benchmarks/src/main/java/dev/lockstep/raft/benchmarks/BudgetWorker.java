package dev.lockstep.raft.benchmarks;

import dev.lockstep.raft.benchmarks.process.RequestLoop;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksMemory;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.Note;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** The stores of a {@link BudgetCase}, in the working directory. */
public final class BudgetWorker {
    private static final int BATCH = 250;
    private static final int SAMPLE_MILLIS = 5;

    enum Action {
        WRITE,
        READ
    }

    record Request(Action action, long millis) {}

    /** The peaks are those since the process started. */
    record Result(long operations, long nanos, long peakUsedBytes, long peakResidentBytes) {}

    private final List<Rows> stores = new ArrayList<>();
    private final SplittableRandom random = new SplittableRandom(1);
    private final AtomicLong peakUsedBytes = new AtomicLong();
    private final long rows;
    private long index;

    private BudgetWorker(BudgetCase shape, RocksMemory memory) throws IOException {
        rows = shape.rowsPerStore();
        for (int i = 0; i < shape.stores(); i++) {
            stores.add(new Rows(Path.of("data", "store" + i), memory));
            stores.get(i).open();
        }
    }

    /** Runs a worker. The arguments are the case, and {@code fill} or {@code measure}. */
    public static void main(String[] arguments) throws Exception {
        BudgetCase shape = BudgetCase.named(arguments[0]);
        RequestLoop.serve(
                Request.class,
                () -> {
                    if (arguments[1].equals("fill")) {
                        // Large write buffers leave files as large as those of a compaction.
                        new BudgetWorker(shape, RocksMemory.shared()).fill();
                        return request -> false;
                    }
                    RocksMemory memory = RocksMemory.ofBytes((long) shape.budgetMib() << 20);
                    BudgetWorker worker = new BudgetWorker(shape, memory);
                    worker.sample(memory);
                    return worker::run;
                });
    }

    private void sample(RocksMemory memory) {
        Runnable sample = () -> peakUsedBytes.accumulateAndGet(memory.usedBytes(), Math::max);
        var unused =
                Executors.newSingleThreadScheduledExecutor()
                        .scheduleWithFixedDelay(sample, 0, SAMPLE_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void fill() throws IOException {
        for (Rows store : stores) {
            AtomicLong next = new AtomicLong();
            while (next.get() < rows) {
                write(store, next::getAndIncrement);
            }
            store.sync();
            store.close();
        }
    }

    private Result run(Request request) throws IOException {
        long operations = 0;
        long startNanos = System.nanoTime();
        while (System.nanoTime() - startNanos < TimeUnit.MILLISECONDS.toNanos(request.millis())) {
            if (request.action() == Action.WRITE) {
                write(randomStore(), () -> random.nextLong(rows));
            } else {
                read();
            }
            operations += BATCH;
        }
        if (request.action() == Action.WRITE) {
            for (Rows store : stores) {
                store.sync();
            }
        }
        long nanos = System.nanoTime() - startNanos;
        return new Result(operations, nanos, peakUsedBytes.get(), ResidentMemory.peakBytes());
    }

    private Rows randomStore() {
        return stores.get(random.nextInt(stores.size()));
    }

    private void write(Rows store, LongSupplier keys) throws IOException {
        for (int i = 0; i < BATCH; i++) {
            byte[] value = new byte[BudgetCase.VALUE_BYTES];
            ByteBuffer words = ByteBuffer.wrap(value).putLong(keys.getAsLong());
            while (words.hasRemaining()) {
                words.putLong(random.nextLong());
            }
            store.apply(new Command(new LogPosition(1, ++index), 0, Payload.wrap(value)));
        }
        store.commit(List.of(new Note(0, Payload.of(index))));
    }

    private void read() {
        for (int i = 0; i < BATCH; i++) {
            long key = random.nextLong(rows);
            Payload value = randomStore().query(Payload.of(key));
            if (value.size() != BudgetCase.VALUE_BYTES || value.asByteBuffer().getLong() != key) {
                throw new IllegalStateException("row " + key + " is missing or wrong");
            }
        }
    }

    /** Stores each command under its first eight bytes. */
    private static final class Rows extends RocksStateMachine<Payload, Payload, Payload> {
        private static final Table<Long, Payload> ROWS = Table.of("rows", Table.LONG, Table.BYTES);

        Rows(Path directory, RocksMemory memory) {
            super(RAW, directory, memory);
        }

        @Override
        protected Payload apply(Payload command, Transaction transaction) {
            transaction.put(ROWS, command.asByteBuffer().getLong(), command);
            return Payload.EMPTY;
        }

        @Override
        protected Payload read(Payload key, ReadView view) {
            return view.getOrDefault(ROWS, key.asLong(), Payload.EMPTY);
        }
    }
}
