package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Is here because neither of raft-rocksdb and raft-jackson depends on the other. */
class JsonKeysTest {
    record Key(long id) {}

    private static final Codec<Key> JSON = JsonCodecs.of(Key.class);

    private static final class Scanner extends RocksStateMachine<String, String, Long> {
        Scanner(Path directory) {
            super(PageViews.CODECS, directory);
        }

        @Override
        protected Long apply(String command, Transaction tx) {
            Codec<Key> json = JsonCodecs.of(Key.class);
            tx.put(Table.of("unscanned", json, Table.STRING), new Key(1), "");
            return scan(tx, "record", json, new Key(1))
                    + scan(tx, "number", JsonCodecs.of(Long.class), 1L)
                    + scan(tx, "wrapped", Codec.of(json::encode, json::decode), new Key(1))
                    + scan(tx, "composite", Table.keyOf(Key.class), new Key(1))
                    + scan(tx, "custom", Codec.of(Table.LONG::encode, Table.LONG::decode), 1L)
                    + scan(tx, "text", Table.STRING, "{\"id\":1}");
        }

        private static <K> long scan(Transaction tx, String name, Codec<K> keys, K key) {
            Table<K, String> table = Table.of(name, keys, Table.STRING);
            tx.put(table, key, "");
            return tx.scan(table).count();
        }

        @Override
        protected Long read(String query, ReadView view) {
            return 0L;
        }
    }

    @Test
    void scanOfJsonKeysWorksAndWarnsOnce() {
        Logger logger = (Logger) LoggerFactory.getLogger(RocksStateMachine.class);
        ListAppender<ILoggingEvent> logged = new ListAppender<>();
        logged.start();
        logger.addAppender(logged);
        logger.setLevel(Level.WARN);
        logger.setAdditive(false);
        try (RaftCluster cluster = RaftCluster.simulated(1, 1)) {
            var client = cluster.openDurable("g", Scanner::new).onLeader().typed(PageViews.CODECS);
            assertThat(client.propose("").join()).isEqualTo(6);
            assertThat(client.propose("").join()).isEqualTo(6);
        } finally {
            logger.setAdditive(true);
            logger.setLevel(null);
            logger.detachAppender(logged);
        }
        assertThat(logged.list)
                .filteredOn(event -> event.getMessage().contains("Table.keyOf"))
                .extracting(event -> event.getArgumentArray()[1])
                .containsExactly("record", "number", "wrapped");
    }

    @Test
    void rangeOverJsonKeysIsRefusedWhateverWrapsTheCodec() {
        for (Codec<Key> keys : List.of(JSON, Codec.of(JSON::encode, JSON::decode))) {
            Table<Key, String> table = Table.of("rows", keys, Table.STRING);
            ToLongFunction<Transaction> scans =
                    tx -> {
                        tx.put(table, new Key(6), "");
                        assertThatThrownBy(() -> tx.scan(table, null, new Key(5)))
                                .hasMessageContainingAll("Table.keyOf", "Table.BYTES");
                        assertThatThrownBy(() -> tx.scanPrefix(table, new Key(5)))
                                .hasMessageContaining("Table.keyOf");
                        return tx.scan(table.where().after(new Key(5))).count();
                    };
            assertThat(applied(scans)).as("a page").isEqualTo(1);
        }
    }

    @Test
    void boundOfAnotherCodecMayLookLikeJson() {
        Codec<String> text = Codec.of(Payload::of, Payload::asString);
        Codec<Long> binary = Codec.of(Payload::of, Payload::asLong);
        long hash = Payload.of("{\"12345}").asLong();

        assertThat(applied(tx -> rangeFrom(tx, text, "{\"id\":1}"))).isEqualTo(1);
        assertThat(applied(tx -> rangeFrom(tx, binary, hash))).isEqualTo(1);
    }

    /** A command that is already in a log must keep its effect, even if it missed rows. */
    @Test
    void tableOfBytesGivesTheRangeThatJsonKeysHad() {
        Table<Key, String> table = Table.of("rows", JSON, Table.STRING);
        Table<Payload, String> stored = Table.of("rows", Table.BYTES, Table.STRING);
        ToLongFunction<Transaction> sumBefore5 =
                tx -> {
                    LongStream.of(1, 5, 9, 10).forEach(id -> tx.put(table, new Key(id), ""));
                    return tx.scan(stored, null, JSON.encode(new Key(5)))
                            .mapToLong(row -> JSON.decode(row.key()).id())
                            .sum();
                };

        assertThat(applied(sumBefore5)).isEqualTo(1 + 10);
    }

    private static <K> long rangeFrom(Transaction tx, Codec<K> keys, K key) {
        Table<K, String> table = Table.of("rows", keys, Table.STRING);
        tx.put(table, key, "");
        return tx.scan(table, key, null).count();
    }

    private static long applied(ToLongFunction<Transaction> command) {
        class Machine extends RocksStateMachine<String, String, Long> {
            Machine(Path directory) {
                super(PageViews.CODECS, directory);
            }

            @Override
            protected Long apply(String unused, Transaction tx) {
                return command.applyAsLong(tx);
            }

            @Override
            protected Long read(String query, ReadView view) {
                return 0L;
            }
        }
        try (RaftCluster cluster = RaftCluster.simulated(1, 1)) {
            var group = cluster.openDurable("g", Machine::new);
            return group.onLeader().typed(PageViews.CODECS).propose("").join();
        }
    }
}
