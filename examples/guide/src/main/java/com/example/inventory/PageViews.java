package com.example.inventory;

import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.rocksdb.ExpectedRows;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Row;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import java.nio.file.Path;

/** Counts the views of more pages than fit in the heap. */
final class PageViews extends RocksStateMachine<String, String, Long> {
    static final Codecs<String, String, Long> CODECS =
            new Codecs<>(Table.STRING, Table.STRING, Table.LONG);
    static final Table<String, Long> VIEWS = Table.of("views", Table.STRING, Table.LONG);

    PageViews(Path directory) {
        super(CODECS, directory);
    }

    @Override
    protected Long apply(String page, Transaction transaction) {
        long views = transaction.getOrDefault(VIEWS, page, 0L) + 1;
        transaction.put(VIEWS, page, views);
        return views;
    }

    @Override
    protected void expectRows(String page, ExpectedRows rows) {
        rows.add(VIEWS, page);
    }

    @Override
    protected Long read(String prefix, ReadView view) {
        return view.scanPrefix(VIEWS, prefix).mapToLong(Row::value).sum();
    }
}
