package com.example.inventory;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import java.nio.file.Path;

/** Moves stock between warehouses, and undoes a transfer that would leave less than none. */
final class Warehouses extends RocksStateMachine<Warehouses.Transfer, String, String> {
    /** The only source that cannot run out. */
    static final String SUPPLIER = "supplier";

    static final Codecs<Transfer, String, String> CODECS =
            JsonCodecs.of(Transfer.class, String.class, String.class);
    static final Table<String, Long> STOCK = Table.of("stock", Table.STRING, Table.LONG);

    record Transfer(String from, String to, int amount) {
        Transfer {
            if (amount <= 0) {
                throw new IllegalArgumentException("the amount must be positive: " + amount);
            }
        }
    }

    private static final class OutOfStock extends Exception {
        private static final long serialVersionUID = 1;
    }

    Warehouses(Path directory) {
        super(CODECS, directory);
    }

    @Override
    protected String apply(Transfer transfer, Transaction tx) {
        try {
            add(transfer.to(), transfer.amount(), tx);
            add(transfer.from(), -transfer.amount(), tx);
            return "moved";
        } catch (OutOfStock e) {
            tx.rollback();
            return "out of stock";
        }
    }

    private static void add(String warehouse, long amount, Transaction tx) throws OutOfStock {
        long stock = tx.getOrDefault(STOCK, warehouse, 0L) + amount;
        if (stock < 0 && !warehouse.equals(SUPPLIER)) {
            throw new OutOfStock();
        }
        tx.put(STOCK, warehouse, stock);
        tx.events().publish(warehouse, Payload.of(stock));
    }

    @Override
    protected String read(String warehouse, ReadView view) {
        return view.getOrDefault(STOCK, warehouse, 0L) + " in stock";
    }
}
