package com.example.inventory;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import java.nio.file.Path;

/** Sums the sales of each shop. Version 2 adds a fee to each sale, and stores the sums as JSON. */
final class Sales extends RocksStateMachine<Sales.Change, String, Long> {
    sealed interface Change {}

    record Sale(String shop, long cents) implements Change {}

    /** Enables version 2, converts some rows, and returns their number. */
    record EnableV2() implements Change {}

    /** The previous release lacks this table, so it refuses a store that has its row. */
    enum Version {
        V1,
        V2
    }

    record Total(long cents) {}

    static final Table<String, Version> VERSION =
            Table.of("version", Table.STRING, JsonCodecs.of(Version.class));
    static final Table<String, Long> OLD = Table.of("totals", Table.STRING, Table.LONG);
    static final Table<String, Total> NEW =
            Table.of("totals2", Table.STRING, JsonCodecs.of(Total.class));

    static final Codecs<Change, String, Long> CODECS =
            JsonCodecs.of(Change.class, String.class, Long.class);
    static final long FEE = 5;

    Sales(Path directory) {
        super(CODECS, directory);
    }

    @Override
    protected Long apply(Change change, Transaction tx) {
        return switch (change) {
            case Sale sale -> add(sale, tx);
            case EnableV2() -> enableV2(tx);
        };
    }

    private long add(Sale sale, Transaction tx) {
        long cents = read(sale.shop(), tx) + sale.cents();
        if (tx.getOrDefault(VERSION, "", Version.V1) == Version.V1) {
            tx.put(OLD, sale.shop(), cents); // exactly as in the previous release
            return cents;
        }
        putNew(sale.shop(), cents + FEE, tx);
        return cents + FEE;
    }

    private static long enableV2(Transaction tx) {
        tx.put(VERSION, "", Version.V2);
        var rows = tx.scan(OLD).limit(1000).toList();
        rows.forEach(row -> putNew(row.key(), row.value(), tx));
        return rows.size();
    }

    private static void putNew(String shop, long cents, Transaction tx) {
        tx.delete(OLD, shop);
        tx.put(NEW, shop, new Total(cents));
    }

    @Override
    protected Long read(String shop, ReadView view) {
        Total total = view.get(NEW, shop);
        return total != null ? total.cents() : view.getOrDefault(OLD, shop, 0L);
    }
}
