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
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongFunction;

/** The state machine, which counts how often each key was written. */
interface Application {
    Codecs<Write, ReadAll, Counts> CODECS = JsonCodecs.of(Write.class, ReadAll.class, Counts.class);

    Application JSON =
            (release, store) ->
                    switch (release) {
                        case FIRST ->
                                new InHeap<>(
                                        release,
                                        First.State.class,
                                        new First.State(new TreeMap<>()));
                        case HARMLESS, FAULTY ->
                                new InHeap<>(
                                        release,
                                        Later.State.class,
                                        new Later.State(new TreeMap<>(), Optional.empty()));
                        case SWITCHABLE, RAISED_HASH -> new Fees.InHeap(release);
                        case PAUSED_HASH ->
                                throw new IllegalArgumentException("only a store has rows");
                    };
    Application ROCKSDB =
            (release, store) ->
                    switch (release) {
                        case FIRST ->
                                new InStore<>(release, store, First.Row.class, First.Row::new);
                        case HARMLESS, FAULTY ->
                                new InStore<>(
                                        release,
                                        store,
                                        Later.Row.class,
                                        count -> new Later.Row(count, Optional.empty()));
                        case SWITCHABLE, RAISED_HASH ->
                                new Fees.InStore(release, store, Fees.InStore.ROWS);
                        case PAUSED_HASH -> new Fees.Unhashed(store);
                    };

    /** Creates a replica's state machine, which may keep files in the given directory. */
    StateMachine create(Release release, Path store);

    record Write(String key) {}

    record ReadAll() {}

    record Counts(Map<String, Long> byKey) {}

    interface AnyState {
        Map<String, Long> byKey();
    }

    interface AnyRow {
        long count();
    }

    /** The stored types of the first release. */
    interface First {
        record State(Map<String, Long> byKey) implements AnyState {}

        record Row(long count) implements AnyRow {}

        enum Version {
            V1
        }
    }

    /** The stored types of the later releases. */
    interface Later {
        record State(Map<String, Long> byKey, Optional<String> note) implements AnyState {}

        record Row(long count, Optional<String> note) implements AnyRow {}
    }

    final class InHeap<S extends AnyState> extends JsonStateMachine<S, Write, ReadAll, Counts> {
        private final Release release;

        InHeap(Release release, Class<S> type, S initial) {
            super(CODECS, type, initial);
            this.release = release;
        }

        @Override
        protected Counts apply(Write write, Command entry, EventSink events) {
            long count = state().byKey().merge(write.key(), release.step, Long::sum);
            return new Counts(Map.of(write.key(), count));
        }

        @Override
        protected Counts read(ReadAll query) {
            return new Counts(new TreeMap<>(state().byKey()));
        }
    }

    final class InStore<R extends AnyRow> extends RocksStateMachine<Write, ReadAll, Counts> {
        /** Makes these releases refuse a store in which {@link Fees} has enabled version 2. */
        static final Table<String, First.Version> VERSION =
                Table.of("version", Table.STRING, JsonCodecs.of(First.Version.class));

        private final Release release;
        private final Table<String, R> counts;
        private final LongFunction<R> newRow;

        InStore(Release release, Path directory, Class<R> type, LongFunction<R> newRow) {
            super(CODECS, directory);
            this.release = release;
            this.counts = Table.of("counts", Table.STRING, JsonCodecs.of(type));
            this.newRow = newRow;
        }

        @Override
        protected Counts apply(Write write, Transaction transaction) {
            R before = transaction.getOrDefault(counts, write.key(), newRow.apply(0));
            long count = before.count() + release.step;
            transaction.put(counts, write.key(), newRow.apply(count));
            return new Counts(Map.of(write.key(), count));
        }

        @Override
        protected Counts read(ReadAll query, ReadView view) {
            Map<String, Long> all = new TreeMap<>();
            view.scan(counts).forEach(row -> all.put(row.key(), row.value().count()));
            return new Counts(all);
        }
    }
}
