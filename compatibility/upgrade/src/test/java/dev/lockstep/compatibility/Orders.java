package dev.lockstep.compatibility;

import com.fasterxml.jackson.annotation.JsonTypeName;
import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * RocksDB tables with composite keys of every component type. A command adds a batch of orders for
 * a customer, and a query checks them. Both respond with the customer's number of batches.
 */
final class Orders extends RocksStateMachine<String, String, String> {
    /** More rows than the check of a table samples. */
    private static final int BATCH = 400;

    private static final int ATTACHMENT_BYTES = 256 << 10;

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

    /** Decodes every stored key, so only the store's record of the table shows the mistake. */
    record ReorderedKey(
            String customer,
            long serial,
            long number,
            Priority priority,
            double weight,
            boolean gift,
            Origin origin) {}

    @JsonTypeName("Order")
    record ExtendedOrder(long cents, Optional<String> note) {}

    /** Decodes all but one of a customer's rows. */
    @JsonTypeName("Order")
    record NarrowedOrder(int cents) {}

    /** The types with which a release declares the table of orders. */
    enum Types {
        ORIGINAL,
        EXTENDED_VALUE,
        NARROWED_VALUE,
        REORDERED_KEY
    }

    private static final Table<Key, Order> ORDERS = orders(Key.class, Order.class);

    /** Holds a row that no release can decode, which must not halt any of them. */
    private static final Table<String, Order> DRAFTS =
            Table.of("drafts", Table.STRING, JsonCodecs.of(Order.class));

    private final Types types;

    Orders(Path directory, Types types) {
        super(Profiles.CODECS, directory);
        this.types = types;
    }

    private static <K extends Record, V> Table<K, V> orders(Class<K> key, Class<V> value) {
        return Table.of("orders", Table.keyOf(key), JsonCodecs.of(value));
    }

    @Override
    protected List<Table<?, ?>> declaredTables() {
        return List.of(
                DRAFTS,
                switch (types) {
                    case ORIGINAL -> ORDERS;
                    case EXTENDED_VALUE -> orders(Key.class, ExtendedOrder.class);
                    case NARROWED_VALUE -> orders(Key.class, NarrowedOrder.class);
                    case REORDERED_KEY -> orders(ReorderedKey.class, Order.class);
                });
    }

    @Override
    protected String apply(String customer, Transaction tx) {
        int first = (int) tx.scan(ORDERS.where(customer)).count();
        for (int row = first; row < first + BATCH; row++) {
            tx.put(ORDERS, key(customer, row), order(row));
        }
        tx.put(Table.of("drafts", Table.STRING, Table.STRING), "draft", "not JSON");
        byte[] incompressible = new byte[ATTACHMENT_BYTES];
        new Random(first).nextBytes(incompressible);
        tx.put(Payload.of("attachment"), Payload.wrap(incompressible));
        return Integer.toString(first / BATCH + 1);
    }

    /** The scan decodes the stored keys, and the look-ups encode them again. */
    @Override
    protected String read(String customer, ReadView view) {
        List<Key> keys = view.scan(ORDERS.where(customer)).map(row -> row.key()).toList();
        return IntStream.range(0, keys.size())
                .filter(
                        row ->
                                !keys.get(row).equals(key(customer, row))
                                        || !order(row).equals(view.get(ORDERS, keys.get(row))))
                .mapToObj(row -> "row " + row + " is wrong: " + keys.get(row))
                .findFirst()
                .orElse(keys.size() % BATCH == 0 ? "" + keys.size() / BATCH : "rows are missing");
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

    private static Order order(int row) {
        return new Order(row == BATCH / 3 ? Long.MAX_VALUE : row);
    }
}
