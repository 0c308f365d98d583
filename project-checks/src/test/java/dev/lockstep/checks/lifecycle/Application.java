package dev.lockstep.checks.lifecycle;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.StateMachine;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/** A release of the state machine, which counts how often each key was written. */
interface Application {
    Codecs<Write, ReadAll, Counts> CODECS = JsonCodecs.of(Write.class, ReadAll.class, Counts.class);

    Application JSON = store -> new InHeap();
    Application ROCKSDB = InStore::new;

    /** Creates a replica's state machine, which may keep files in the given directory. */
    StateMachine create(Path store);

    record Write(String key) {}

    record ReadAll() {}

    record Counts(Map<String, Long> byKey) {}

    final class InHeap extends JsonStateMachine<Counts, Write, ReadAll, Counts> {
        InHeap() {
            super(CODECS, Counts.class, new Counts(new TreeMap<>()));
        }

        @Override
        protected Counts apply(Write write, Command entry, EventSink events) {
            return new Counts(
                    Map.of(write.key(), state().byKey().merge(write.key(), 1L, Long::sum)));
        }

        @Override
        protected Counts read(ReadAll query) {
            return new Counts(new TreeMap<>(state().byKey()));
        }
    }

    final class InStore extends RocksStateMachine<Write, ReadAll, Counts> {
        private static final Table<String, Long> COUNTS =
                Table.of("counts", Table.STRING, Table.LONG);

        InStore(Path directory) {
            super(CODECS, directory);
        }

        @Override
        protected Counts apply(Write write, Transaction transaction) {
            long count = transaction.getOrDefault(COUNTS, write.key(), 0L) + 1;
            transaction.put(COUNTS, write.key(), count);
            return new Counts(Map.of(write.key(), count));
        }

        @Override
        protected Counts read(ReadAll query, ReadView view) {
            Map<String, Long> all = new TreeMap<>();
            view.scan(COUNTS).forEach(row -> all.put(row.key(), row.value()));
            return new Counts(all);
        }
    }
}
