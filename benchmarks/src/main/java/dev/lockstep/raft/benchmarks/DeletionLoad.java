package dev.lockstep.raft.benchmarks;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.rocksdb.Table;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Loads that delete rows. They pull the compaction of deleted rows in opposite directions. */
enum DeletionLoad {
    /** 128,000 updates, each with a row in an outbox. A relay drains it, but for its first row. */
    QUEUE {
        @Override
        void run(DeletionWorker store, long bytes) throws IOException {
            store.fill(ACCOUNTS, bytes / ACCOUNT_BYTES, ACCOUNT_BYTES);
            store.startMeasuring();
            for (long first = 0; first < UPDATES; first += 100) {
                store.write(
                        first,
                        first + 100,
                        (tx, id) -> {
                            store.putRandom(tx, ACCOUNTS, bytes / ACCOUNT_BYTES, ACCOUNT_BYTES);
                            store.put(tx, ITEMS, id, Long.BYTES);
                        });
                store.scan(ITEMS, 0, Long.MAX_VALUE, 200);
                store.write(Math.max(1, first), first + 100, (tx, id) -> tx.delete(ITEMS, id));
            }
        }
    },

    /**
     * The oldest nine tenths of all documents of 10 KB are replaced by small receipts. Random
     * documents are written during the rewrite.
     */
    PURGE {
        @Override
        void run(DeletionWorker store, long bytes) throws IOException {
            long documents = bytes / 10_000;
            store.fill(ITEMS, documents, 10_000);
            store.startMeasuring();
            store.write(
                    0,
                    documents * 9 / 10,
                    (tx, id) -> {
                        tx.delete(ITEMS, id);
                        store.put(tx, RECEIPTS, id, Long.BYTES);
                    });
            store.syncAndKeepWriting((tx, id) -> store.putRandom(tx, ITEMS, documents, 1_000));
            store.scanAtRest(ITEMS, 100);
        }
    },

    /** One row in 2,000 has 800 KB, and the others 200 bytes. The large ones are deleted. */
    LARGE_ROWS {
        @Override
        void run(DeletionWorker store, long bytes) throws IOException {
            long large = bytes / 1_200_000;
            store.write(
                    0,
                    large * 2_000,
                    (tx, id) -> store.put(tx, ITEMS, id, id % 2_000 == 0 ? 800_000 : 200));
            store.startMeasuring();
            store.write(0, large, (tx, id) -> tx.delete(ITEMS, id * 2_000));
            store.scanAtRest(ITEMS, 4_000);
        }
    },

    /** Of 400,000 small rows, one in 100 survives, beside 4,000 updates. Scans list them all. */
    SURVIVORS {
        @Override
        void run(DeletionWorker store, long bytes) throws IOException {
            store.fill(ACCOUNTS, bytes / ACCOUNT_BYTES, ACCOUNT_BYTES);
            store.fill(ITEMS, SMALL_ROWS, Long.BYTES);
            store.emptyTopLevel(ACCOUNTS);
            store.startMeasuring();
            store.write(
                    0,
                    SMALL_ROWS,
                    (tx, id) -> {
                        if (id % 100 == 0) {
                            store.putRandom(tx, ACCOUNTS, bytes / ACCOUNT_BYTES, ACCOUNT_BYTES);
                        } else {
                            tx.delete(ITEMS, id);
                        }
                    });
            store.scanAtRest(ITEMS, SMALL_ROWS);
        }
    },

    /**
     * 400,000 timers are cancelled. Then 128,000 updates each pass a row through one of 4,000
     * queues, which is polled. The timers are polled after every 4,000 updates.
     */
    SMALL_QUEUES {
        @Override
        void run(DeletionWorker store, long bytes) throws IOException {
            store.fill(ACCOUNTS, bytes / ACCOUNT_BYTES, ACCOUNT_BYTES);
            store.fill(TIMERS, SMALL_ROWS, Long.BYTES);
            store.startMeasuring();
            store.write(0, SMALL_ROWS, (tx, id) -> tx.delete(TIMERS, id));
            for (long round = 0; round < UPDATES / 4_000; round++) {
                long position = round;
                store.write(
                        0,
                        4_000,
                        (tx, queue) -> {
                            store.putRandom(tx, ACCOUNTS, bytes / ACCOUNT_BYTES, ACCOUNT_BYTES);
                            store.put(tx, ITEMS, queue * UPDATES + position, Long.BYTES);
                        });
                for (long queue = 0; queue < 4_000; queue++) {
                    store.scan(ITEMS, queue * UPDATES, (queue + 1) * UPDATES, 1);
                }
                store.scan(TIMERS, 0, Long.MAX_VALUE, 1);
                store.write(0, 4_000, (tx, queue) -> tx.delete(ITEMS, queue * UPDATES + position));
            }
        }
    };

    private static final Table<Long, Payload> ACCOUNTS = table("accounts");
    private static final Table<Long, Payload> ITEMS = table("items");
    private static final Table<Long, Payload> RECEIPTS = table("receipts");
    private static final Table<Long, Payload> TIMERS = table("timers");
    private static final int ACCOUNT_BYTES = 1_000;
    private static final int UPDATES = 128_000;
    private static final int SMALL_ROWS = 400_000;

    /** Fills the store with about that many bytes, and runs the load. */
    abstract void run(DeletionWorker store, long bytes) throws IOException;

    static List<Table<?, ?>> tables() {
        return List.of(ACCOUNTS, ITEMS, RECEIPTS, TIMERS);
    }

    static DeletionLoad labelled(String label) {
        return Stream.of(values())
                .filter(load -> load.label().equals(label))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("unknown load '" + label + "'"));
    }

    String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    private static Table<Long, Payload> table(String name) {
        return Table.of(name, Table.LONG, Table.BYTES);
    }
}
