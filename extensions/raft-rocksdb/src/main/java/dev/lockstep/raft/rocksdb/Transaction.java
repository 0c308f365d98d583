package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;

/**
 * The reads and writes of one command. Reads see all earlier writes, and a running scan sees writes
 * to the keys that it has not reached yet. Writes stay on the heap until they are committed
 * atomically.
 */
public final class Transaction extends ReadView {
    private final Batch batch;
    private final Command entry;
    private final HeldEvents events;

    Transaction(DeclaredTables tables, Batch batch, Command entry, HeldEvents events) {
        super(tables, batch, batch.changes());
        this.batch = batch;
        this.entry = entry;
        this.events = events;
    }

    /** Returns the command's log position and timestamp. */
    public Command entry() {
        return entry;
    }

    /** Returns the sink that publishes the command's events to subscribers. */
    public EventSink events() {
        return events;
    }

    /**
     * Discards this command's writes and events so far. The command goes on: it can read and write
     * again, and returns its result. Earlier commands are not affected.
     *
     * <p>Roll back only for a reason that every replica sees, such as a broken rule. An exception
     * that escapes the command still halts the replica, and so does a failure of the store, even if
     * the command catches it.
     */
    public void rollback() {
        checkValid();
        batch.rollBack();
        events.discard();
    }

    /** Ends the command, and publishes its events. */
    void finish() {
        events.end();
        batch.endCommand();
        end();
    }

    /** Inserts or replaces a row of {@link Table#RAW}. */
    public void put(Payload key, Payload value) {
        put(Table.RAW, key, value);
    }

    /** Inserts or replaces a row. */
    public <K, V> void put(Table<K, V> table, K key, V value) {
        byte[] encoded = table.encodeKey(key);
        onUse(table);
        long oldHash = batch.hashesRows() ? currentHash(table, encoded) : 0;
        batch.put(table, encoded, oldHash, table.encodeValue(value));
    }

    private long currentHash(Table<?, ?> table, byte[] key) {
        long cached = batch.cachedHash(key);
        return cached != RowHashCache.UNKNOWN ? cached : RowHash.of(key, lookUp(table, key));
    }

    /** Deletes a row of {@link Table#RAW}, and returns whether it existed. */
    public boolean delete(Payload key) {
        return delete(Table.RAW, key);
    }

    /** Deletes a row, and returns whether it existed. */
    public <K> boolean delete(Table<K, ?> table, K key) {
        byte[] encoded = table.encodeKey(key);
        byte[] old = lookUp(table, encoded);
        if (old != null) {
            batch.delete(encoded, old);
        }
        return old != null;
    }
}
