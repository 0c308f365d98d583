package dev.lockstep.checks.lifecycle;

import dev.lockstep.checks.lifecycle.Application.Counts;
import dev.lockstep.checks.lifecycle.Application.First.Row;
import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Version 2 of the {@link Application}, which charges a fee for each write and stores its counts in
 * another encoding. It also serves the clients of version 1.
 */
interface Fees {
    Codecs<Change, Query, Counts> CODECS = JsonCodecs.of(Change.class, Query.class, Counts.class);

    /** Small, so that a conversion takes several commands. */
    int BATCH_ROWS = 4;

    sealed interface Change {}

    record Write(String key) implements Change {}

    /** Enables version 2, converts a batch of counts, and returns them. */
    record EnableV2() implements Change {}

    sealed interface Query {}

    record ReadAll() implements Query {}

    record ReadFees() implements Query {}

    enum Version {
        V1,
        V2
    }

    record State(
            Map<String, Long> byKey,
            boolean v2,
            Map<String, String> texts,
            Map<String, Long> fees) {}

    private static OptionalLong hashVersion(Release release) {
        return release == Release.RAISED_HASH ? OptionalLong.of(1) : OptionalLong.empty();
    }

    final class InHeap extends JsonStateMachine<State, Change, Query, Counts> {
        private final Release release;

        InHeap(Release release) {
            super(
                    CODECS,
                    State.class,
                    new State(new TreeMap<>(), false, new TreeMap<>(), new TreeMap<>()));
            this.release = release;
        }

        @Override
        protected Counts apply(Change change, Command entry, EventSink events) {
            State state = state();
            if (change instanceof Write write) {
                String key = write.key();
                String text = state.texts().get(key);
                long count =
                        1
                                + (text != null
                                        ? Long.parseLong(text)
                                        : state.byKey().getOrDefault(key, 0L));
                if (state.v2() || release == Release.RAISED_HASH) {
                    putNew(key, count);
                    state.fees().put(key, count);
                } else {
                    state.byKey().put(key, count);
                }
                return new Counts(Map.of(key, count));
            }
            setState(new State(state.byKey(), true, state.texts(), state.fees()));
            Map<String, Long> batch = new TreeMap<>();
            state.byKey().entrySet().stream()
                    .limit(BATCH_ROWS)
                    .forEach(each -> batch.put(each.getKey(), each.getValue()));
            batch.forEach(this::putNew);
            return new Counts(batch);
        }

        private void putNew(String key, long count) {
            state().byKey().remove(key);
            state().texts().put(key, Long.toString(count));
        }

        @Override
        protected Counts read(Query query) {
            if (query instanceof ReadFees) {
                return new Counts(new TreeMap<>(state().fees()));
            }
            Map<String, Long> all = new TreeMap<>(state().byKey());
            state().texts().forEach((key, text) -> all.put(key, Long.valueOf(text)));
            return new Counts(all);
        }

        @Override
        public OptionalLong stateHashVersion() {
            return hashVersion(release);
        }
    }

    class InStore extends RocksStateMachine<Change, Query, Counts> {
        static final Codec<Row> ROWS = JsonCodecs.of(Row.class);
        private static final Table<String, Version> VERSION =
                Table.of("version", Table.STRING, JsonCodecs.of(Version.class));
        private static final Table<String, Long> NEW =
                Table.of("counts2", Table.STRING, Table.LONG);
        private static final Table<String, Long> FEES = Table.of("fees", Table.STRING, Table.LONG);

        private final Release release;
        private final Table<String, Row> old;

        InStore(Release release, Path directory, Codec<Row> oldRows) {
            super(CODECS, directory);
            this.release = release;
            this.old = Table.of("counts", Table.STRING, oldRows);
        }

        @Override
        protected Counts apply(Change change, Transaction tx) {
            if (change instanceof Write write) {
                String key = write.key();
                long count =
                        1
                                + tx.getOrDefault(
                                        NEW, key, tx.getOrDefault(old, key, new Row(0)).count());
                if (tx.get(VERSION, "") == Version.V2 || release == Release.RAISED_HASH) {
                    putNew(key, count, tx);
                    tx.put(FEES, key, count);
                } else {
                    tx.put(old, key, new Row(count));
                }
                return new Counts(Map.of(key, count));
            }
            tx.put(VERSION, "", Version.V2);
            Map<String, Long> batch = new TreeMap<>();
            tx.scan(old)
                    .limit(BATCH_ROWS)
                    .forEach(row -> batch.put(row.key(), row.value().count()));
            batch.forEach((key, count) -> putNew(key, count, tx));
            return new Counts(batch);
        }

        private void putNew(String key, long count, Transaction tx) {
            tx.delete(old, key);
            tx.put(NEW, key, count);
        }

        @Override
        protected Counts read(Query query, ReadView view) {
            Map<String, Long> all = new TreeMap<>();
            if (query instanceof ReadFees) {
                view.scan(FEES).forEach(row -> all.put(row.key(), row.value()));
            } else {
                view.scan(old).forEach(row -> all.put(row.key(), row.value().count()));
                view.scan(NEW).forEach(row -> all.put(row.key(), row.value()));
            }
            return new Counts(all);
        }

        @Override
        public OptionalLong stateHashVersion() {
            return hashVersion(release);
        }
    }

    final class Unhashed extends InStore {
        Unhashed(Path directory) {
            super(
                    Release.PAUSED_HASH,
                    directory,
                    Codec.of(row -> Payload.of(ROWS.encode(row).asString() + " "), ROWS::decode));
        }

        @Override
        public OptionalLong stateHash() {
            return OptionalLong.empty();
        }
    }
}
