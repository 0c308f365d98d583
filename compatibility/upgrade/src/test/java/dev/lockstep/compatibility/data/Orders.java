package dev.lockstep.compatibility.data;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import dev.lockstep.raft.shards.Shards;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * RocksDB tables with composite keys of every component type. A command adds a batch of orders for
 * a customer, and a query counts the customer's orders and those that are intact.
 */
final class Orders extends RocksStateMachine<String, String, String> {
    /** More rows than the check of a table samples. */
    private static final int BATCH = 400;

    enum Priority {
        URGENT,
        NORMAL
    }

    record Origin(UUID device, Payload token, LocalDate day, Instant time) {}

    record Key(
            String customer,
            int number,
            long serial,
            Priority priority,
            double weight,
            boolean gift,
            Origin origin) {}

    record Order(long cents) {}

    private static final Table<Key, Order> ORDERS =
            Table.of("orders", Table.keyOf(Key.class), JsonCodecs.of(Order.class));

    /** Holds a row that no release can decode, which must not halt any of them. */
    private static final Table<String, Order> DRAFTS =
            Table.of("drafts", Table.STRING, JsonCodecs.of(Order.class));

    Orders(Path directory) {
        super(Rows.CODECS, directory);
    }

    static Shards startShards(RaftHost host, Path stores) throws IOException {
        return Shards.builder("orders", 3)
                .replicas(1)
                .initialHosts(List.of("n1"))
                .store(stores, Orders::new)
                .start(host);
    }

    @Override
    protected List<Table<?, ?>> declaredTables() {
        return List.of(ORDERS, DRAFTS);
    }

    @Override
    protected String apply(String customer, Transaction tx) {
        int first = (int) tx.scan(ORDERS.where(customer)).count();
        for (int row = first; row < first + BATCH; row++) {
            tx.put(ORDERS, key(customer, row), new Order(row));
        }
        tx.put(Table.of("drafts", Table.STRING, Table.STRING), "draft", "not JSON");
        return Integer.toString(first + BATCH);
    }

    /** The scan decodes the stored keys, and the look-ups encode them again. */
    @Override
    protected String read(String customer, ReadView view) {
        List<Key> keys = view.scan(ORDERS.where(customer)).map(row -> row.key()).toList();
        long intact =
                IntStream.range(0, keys.size())
                        .filter(row -> keys.get(row).equals(key(customer, row)))
                        .filter(row -> new Order(row).equals(view.get(ORDERS, keys.get(row))))
                        .count();
        return "%d orders, %d intact, %d of all customers"
                .formatted(keys.size(), intact, view.scan(ORDERS).count());
    }

    /** The numbers have both signs and every length, and the token needs escapes. */
    private static Key key(String customer, int row) {
        int number = row - 300;
        return new Key(
                customer,
                number,
                (long) number << (row % Long.SIZE),
                Priority.values()[row % 2],
                number / 8.0,
                row % 3 == 0,
                new Origin(
                        new UUID(number, -number),
                        Payload.wrap(new byte[] {0, 1, (byte) row}),
                        LocalDate.ofEpochDay(number),
                        Instant.ofEpochSecond(number, row)));
    }
}
